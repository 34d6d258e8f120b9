"""Faults that other brokers and clients had, tried on a real broker. docs/internals/testing-security.md lists them all."""

import itertools
import struct
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
import wire
from process import wait_for
from schemas import APIS, ERRORS, Codec
from secured import SecuredTest

TOPIC = "there"
TOPIC_CONFIGS, BROKER_CONFIGS, SET, APPEND = 2, 4, 0, 2
# The types that have a length.
SAMPLES = {"string": TOPIC, "bytes": b"x", "records": b"x"}
# Kafka's configs that name a file, a URL or a class, and the node file's keys for files.
PLACES = ("ssl.keystore.location", "listener.name.ssl.ssl.keystore.location", "ssl.truststore.location", "sasl.jaas.config",
          "sasl.oauthbearer.jwks.endpoint.url", "sasl.oauthbearer.token.endpoint.url", "config.providers", "metric.reporters", "log.dirs",
          "data_dir", "log_file", "tls_certificate", "tls_key", "tls_client_authority", "peer_tls_authority", "oauth_keys",
          "mirror_profiles_dir")
# These take any text, and the broker never uses it.
WITHOUT_EFFECT = {"leader.replication.throttled.replicas", "follower.replication.throttled.replicas", "message.format.version",
                  "log.message.format.version"}


def sample(shape):
    """Values in which each list has one element and nothing is null."""
    out = {field.name: 1 for field in shape.fields if field.name == "acks"}
    for field in shape.fields:
        if field.fields or field.is_array or field.type in SAMPLES:
            one = sample(field) if field.fields else SAMPLES.get(field.type, 0)
            out[field.name] = [one] if field.is_array else one
    return out


def with_one_null(shape, version):
    """(a field's path, whether it may be null, the values of `shape` with that null) for each field that has a length."""
    for field in shape.fields:
        if version not in field.versions:
            continue
        cases = list(with_one_null(field, version))
        if field.is_array:
            cases = [(path, allowed, [value]) for path, allowed, value in cases]
            cases += [("[0]", False, [None])] if field.type in SAMPLES else []
        if field.is_array or field.type in SAMPLES or field.may_be_null:
            cases.append(("", field.may_be_null or version in field.null_versions, None))
        for path, allowed, value in cases:
            yield f".{field.name}{path}", allowed, sample(shape) | {field.name: value}


def zstd_batch(window_log):
    """One record in a zstd frame of one raw block (RFC 8878), which declares a window of 2^window_log bytes and no content size."""
    plain = wire.batch([b"x"], int(time.time() * 1000), attributes=wire.CODECS.index("zstd"))
    header, record = plain[21:61], plain[61:]
    frame = struct.pack("<IBB", 0xFD2FB528, 0, (window_log - 10) << 3) + (len(record) << 3 | 1).to_bytes(3, "little") + record
    return bytes(8) + wire.blob(struct.pack(">ibI", -1, 2, wire.crc32c(header + frame)) + header + frame)


class KnownFaults(SecuredTest):
    def setUp(self):
        super().setUp()
        self.root = self.enterContext(self.cluster.as_root())
        self.create_topic()

    def create_topic(self):
        APIS["CreateTopics"].ask(self.root, topics=[{"name": TOPIC, "num_partitions": 1, "replication_factor": 1}], timeout_ms=30_000)
        wait_for(lambda: self.root.end_offset(TOPIC)[0] == 0, 30, "the topic has a leader")

    def is_answered(self, api, version, request):
        codec = Codec(api, version)
        with self.cluster.connect(0, "PLAINTEXT") as connection:
            sent = connection.send(api.key, version, codec.write(api.request, request), codec.no_tags)
            try:
                return connection.receive()[0] == sent
            except ConnectionError:
                return False

    def test_each_length_may_be_minus_one_only_where_null_is_allowed(self):
        """An allowed null reaches the handler; any other closes its own connection."""
        tried, advertised = [], self.root.api_versions()
        for api in (api for api in APIS.values() if api.key in advertised):
            self.create_topic()  # again after DeleteTopics
            for version in api.served:
                for path, allowed, request in with_one_null(api.request, version):
                    with self.subTest(api.name + path, version=version):
                        self.assertEqual(allowed, self.is_answered(api, version, request))
                    tried.append(allowed)
        self.assertGreater(tried.count(True), 100)
        self.assertEqual(tried.count(False), self.cluster.metric(0, "kronika_requests_malformed_total"))

    def test_a_zstd_window_above_128_mib_is_refused(self):
        """CVE-2023-34455."""
        for window_log, error in ((27, "NONE"), (28, "INVALID_RECORD"), (31, "INVALID_RECORD")):
            data = [{"name": TOPIC, "partition_data": [{"records": zstd_batch(window_log)}]}]
            told = APIS["Produce"].ask(self.root, 8, acks=-1, timeout_ms=30_000, topic_data=data)
            self.assertEqual(ERRORS[error], told["responses"][0]["partition_responses"][0]["error_code"], told)

    def configs(self, resource):
        told = APIS["DescribeConfigs"].ask(self.root, resources=[resource | {"configuration_keys": None}])
        return {config["name"]: config["value"] for config in told["results"][0]["configs"]}

    def alter(self, resource, name, value):
        """The errors of each way to set it."""
        ways = (("AlterConfigs", {}), *(("IncrementalAlterConfigs", {"config_operation": how}) for how in (SET, APPEND)))
        told = [APIS[api].ask(self.root, resources=[resource | {"configs": [{"name": name, "value": value} | how]}]) for api, how in ways]
        return [one["responses"][0]["error_code"] for one in told]

    def test_no_config_takes_a_path_or_a_url(self):
        """CVE-2023-25194, CVE-2025-27817. The file and the URLs exist, so they are not refused for being missing."""
        topic, broker, cluster = ({"resource_type": kind, "resource_name": name}
                                  for kind, name in ((TOPIC_CONFIGS, TOPIC), (BROKER_CONFIGS, "1"), (BROKER_CONFIGS, "")))
        self.assertEqual([0, 0, 0], self.alter(topic, "cleanup.policy", "delete"))
        self.assertEqual([0, 0], self.alter(cluster, "message.max.bytes", "2000000")[:2])
        file = self.cluster.server.certificate
        values = (str(file), f"file://{file}", f"http://127.0.0.1:{self.cluster.admin_port(0)}/livez")
        for resource, described in ((topic, topic), (broker, broker), (cluster, broker)):
            before = self.configs(described)
            self.assertGreater(len(before), 10)
            for name, value in itertools.product(sorted({*before, *PLACES} - WITHOUT_EFFECT), values):
                with self.subTest(name, value=value, **resource):
                    self.assertLessEqual(set(self.alter(resource, name, value)), {ERRORS["INVALID_CONFIG"], ERRORS["INVALID_REQUEST"]})
            self.assertEqual(before, self.configs(described))


if __name__ == "__main__":
    results.main()
