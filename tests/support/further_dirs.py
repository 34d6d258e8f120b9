"""Clusters whose brokers have further data directories, of Kronika or of Apache Kafka in its place."""

from cluster import PEER_IS_KAFKA, Kafka, Kronika


class FurtherDirs:
    """Directory 0 of a broker is its first one, `data`. The others are `disk1`, `disk2`, ... beside it."""

    DIRS = 2

    def data_dir(self, broker, number):
        return self.data(broker).with_name(f"disk{number}") if number else self.data(broker)

    def data_dirs(self, broker):
        return [str(self.data_dir(broker, number)) for number in range(self.DIRS)]


class KronikaWithDirs(FurtherDirs, Kronika):
    def found(self):
        self._new += ["--data-dirs", str(self.DIRS)]
        super().found()


class KafkaWithDirs(FurtherDirs, Kafka):
    def restart(self, broker):
        self._script("restart", str(broker), *self.PROPERTIES, f"log.dirs={','.join(self.data_dirs(broker))}")

    def start(self):
        for broker in range(self.brokers):
            self.restart(broker)
        super().start()  # only waits for them


class WithDirs:
    """Goes before ClusterTest among the bases of a test."""

    DIRS = 2

    @classmethod
    def new_cluster(cls):
        cluster = (KafkaWithDirs if PEER_IS_KAFKA else KronikaWithDirs)(cls.BROKERS, cls.SETTINGS, cls.folder, cls.ENVIRONMENT)
        cluster.DIRS = cls.DIRS
        return cluster
