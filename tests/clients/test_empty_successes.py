"""Each case of test_every_key.py fails when its API does nothing and says that all went well.

The relay keeps the requests of one API from the brokers, and answers each with what it names and no error. Cases that can only
notice that by waiting in vain, or that take seconds to get there, are in the long form.
"""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
import test_every_key
from cluster import LONG_FORM
from schemas import APIS, empty_success

SLOW = {"AlterConfigs", "AlterPartitionReassignments", "CreatePartitions", "CreateTopics", "DeleteTopics", "ElectLeaders",
        "Heartbeat", "IncrementalAlterConfigs", "ListConfigResources", "ListPartitionReassignments", "OffsetForLeaderEpoch",
        "PushTelemetry"}


@clients.needs("kcat")
@clients.needs_kafka_python()
class EmptySuccesses(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(test_every_key.EveryKey.doClassCleanups)
        test_every_key.EveryKey.setUpClass()

    def look_at(self, api):
        case = test_every_key.EveryKey()
        if api.name in SLOW:
            self.addCleanup(case.cluster.start)  # a case that ends early may leave a broker down
        self.addCleanup(case.doCleanups)
        self.addCleanup(case.cluster.watch, None)
        answered = case.cluster.watch(api, lambda exchange: exchange.answer(empty_success(api.response, exchange.request)))
        # The others are what a case meets when it looks for something in an empty answer.
        with self.assertRaises((AssertionError, LookupError, StopIteration), msg="the case passes all the same") as caught:
            getattr(case, test_every_key.TESTS[api.name])()
        self.assertTrue(answered, f"the case failed before it used its API: {caught.exception!r}")
        print(f"{api.name} is missed by {caught.exception!r:.150}")


for name, one in APIS.items():
    if LONG_FORM or name not in SLOW:
        setattr(EmptySuccesses, test_every_key.TESTS[name], lambda self, api=one: self.look_at(api))

if __name__ == "__main__":
    results.main()
