"""Changes to the files of a broker, which may be running: one that its sums show, and one that they do not."""

import os

# The generator of CRC-32C, x^32 first, as bits of a byte stream (lowest bit first). Added to bytes anywhere, it changes no
# CRC-32C over a range that holds it whole: that of the batch, of the chunk, of all chunks.
GENERATOR = (1 << 32) | 0x1EDC6F41


def generator_bytes():
    """The generator as five bytes to be XORed into a stream."""
    stream = [(GENERATOR >> (32 - i)) & 1 for i in range(33)]
    return bytes(sum(bit << j for j, bit in enumerate(stream[i:i + 8])) for i in range(0, 40, 8))


def _xor(path, position, mask):
    with open(path, "r+b", buffering=0) as file:
        old = os.pread(file.fileno(), len(mask), position)
        os.pwrite(file.fileno(), bytes(byte ^ bits for byte, bits in zip(old, mask, strict=True)), position)


def flip_bit(path, position):
    _xor(path, position, b"\x10")


def alter_under_right_sums(path, position):
    """Five bytes from there on, which have to lie in a record's value."""
    _xor(path, position, generator_bytes())
