"""AlterReplicaLogDirs on a broker with its one directory; mixed into test_every_key.py."""

from schemas import APIS, ERRORS


class ReplicaDirs:
    def test_alter_replica_log_dirs(self):
        """Only the directory that DescribeLogDirs names is taken, and only for a replica that is there."""
        topic = self.create("directories", 2)
        leader = self.leader_of(topic)
        own = APIS["DescribeLogDirs"].ask(leader, topics=[])["results"][0]["log_dir"]
        dirs = [{"path": path, "topics": [{"name": topic, "partitions": numbers}]} for path, numbers in ((own, [0, 2]), ("/other", [1]))]
        told = APIS["AlterReplicaLogDirs"].ask(leader, dirs=dirs)["results"]
        self.assertEqual([0, ERRORS["LOG_DIR_NOT_FOUND"], ERRORS["REPLICA_NOT_AVAILABLE"]],
                         [each["error_code"] for result in told for each in result["partitions"]])
