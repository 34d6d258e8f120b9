// Avro's floating-point numbers and decimals as JSON.
//
// Pure.
#pragma once

#include <concepts>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "schema/avro/types.h"

namespace kronika::schema::avro {

// JSON parsers refuse numbers beyond a double's range. A larger decimal has only its bytes.
inline constexpr int kDecimalDigitsMax = 300;

// The only member of the object that stands for a decimal's bytes. A plain string would be taken
// for the number.
inline constexpr std::string_view kRawBytesMember = "raw_bytes";

// The shortest digits that read back as `value`, in Java's notation: 0.5, 3.0, 1.0E10. NaN,
// Infinity and -Infinity become strings.
template <std::floating_point Real>
std::string RealToJson(Real value);
// A number within the type's range, or a string with such a number or one of those three words.
template <std::floating_point Real>
std::optional<Real> ReadReal(const Json& json);
// Whether ReadReal() gives a value that agrees with every digit that was written.
template <std::floating_point Real>
bool KeepsDigits(const Json& json);

// Whether some consumer reads the type's bytes as a number. Without `decimal`, we cannot.
bool IsDecimal(const Type& type);

// `bytes` is the unscaled value in big-endian two's complement. Nothing if there are none, or if
// the value has more digits than the precision.
std::optional<std::string> DecimalToJson(std::string_view bytes, Decimal decimal);
// The fewest bytes for a JSON number. Nothing if it would lose a digit.
std::optional<std::string> DecimalFromJson(std::string_view number, Decimal decimal);

}  // namespace kronika::schema::avro
