"""The admin calls of five clients, from each broker (two in the short form); docs/reference/compatibility.md says what came of them.

    tests/python tests/clients/test_admin_clients.py                          compares with the page; REWRITE=1 writes its grid
    tests/python tests/clients/test_admin_clients.py Admins.test_franz_go     one client

matrix/admin_checks.py has how each call is judged. A client that cannot be started here is a skip with its reason.
"""

import sys
import traceback
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import ClassVar

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "support"), str(HERE / "matrix")]
import page
import results
import wire
from admin_checks import CHECKS, Checks
from callers import CALLERS, KAFKAJS, Conversation
from cluster import LONG_FORM, PEER_IS_KAFKA, ClusterTest
from drivers import ABSENT
from secured import SecuredTest
from witness import ABSENT_BROKER, LIVE, Witness, until

ROWS = {name: name.replace("_", " ").replace("acls", "ACLs").replace("api", "API").replace("new ", "KIP-848 ") for name in CHECKS}
GRID = page.Grid("Admin calls", [caller.driver for caller in CALLERS], ROWS.values(), turned=True)
OTHER_CALLS = {"connect", "assign", "unassign", "poll", "set_user", "describe_user", "delete_user",
               "share_join", "share_poll", "share_acknowledge", "share_renew", "share_leave", "write_with_token"}
# For these kafkajs runs a consumer that rests for five seconds: the short form makes them from one broker.
SLOW = {(KAFKAJS, "set_group_offsets"), (KAFKAJS, "reset_group_offsets")}


class Admins(ClusterTest):
    SETTINGS: ClassVar = {"broker_defaults": "{group.initial.rebalance.delay.ms: 0, offsets.topic.num.partitions: 6, "
                                             "transaction.state.log.num.partitions: 6, group.consumer.session.timeout.ms: 1800000, "
                                             "group.share.session.timeout.ms: 1800000}"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        if not PEER_IS_KAFKA:
            cls.cluster.command("rights", "report")
        witness = Witness(cls.cluster)
        cls.cluster.grow()
        cls.cluster.kill(ABSENT_BROKER - 1)
        until([*LIVE], witness.live)
        cls.checks = Checks(witness)
        pool = ThreadPoolExecutor(len(CALLERS))
        cls.addClassCleanup(pool.shutdown)
        named = [caller for caller in CALLERS if f"Admins.{caller.driver.case}" in sys.argv]
        cls.runs = {caller: pool.submit(cls.drive, caller) for caller in named or CALLERS if not caller.missing()}

    @classmethod
    def drive(cls, caller):
        """(the client's column of the grid, what failed)"""
        column, failed = {"version": caller.driver.version()} | dict.fromkeys(ROWS.values(), ABSENT), []
        with Conversation(caller, cls.folder / f"{caller.driver.case}.log") as client:
            for broker in LIVE if LONG_FORM else LIVE[:2]:  # at least one of two is not the controller
                for call in sorted(set(client.call("connect", bootstrap=f"127.0.0.1:{cls.cluster.port(broker - 1)}")) - OTHER_CALLS):
                    name = call.partition(":")[0]
                    if (caller, name) in SLOW and broker != LIVE[0] and not LONG_FORM:
                        continue
                    try:
                        column[ROWS[name]] = CHECKS[name](cls.checks, partial(client.call, call), broker) or "yes"
                    except AssertionError as error:
                        traceback.print_exc()
                        failed.append(f"{call} from broker {broker}: {error}")
        return column, failed

    def look_at(self, caller):
        if caller.missing():
            self.skipTest(caller.missing())
        column, failed = self.runs[caller].result()
        if failed:
            self.fail("\n".join(failed))
        self.assertEqual([], GRID.differences({caller.name: column}))


class Users(SecuredTest):
    """Users are changed only over TLS. kafkajs has no calls for them."""

    def look_at(self, caller):
        if caller.missing():
            self.skipTest(caller.missing())
        user = self.topic("user")
        with Conversation(caller, self.folder / f"{user}.log") as client:
            client.call("connect", bootstrap=self.cluster.addresses("SSL"), authority=str(self.cluster.authority.certificate))
            client.call("set_user", name=user, value=self.cluster.password(user), count=5000)
            self.assertEqual([5000], client.call("describe_user", name=user))
            self.enterContext(self.cluster.connect(user=user, mechanism="SCRAM-SHA-512"))
            client.call("delete_user", name=user)
        with self.assertRaises(wire.LoginFailed):
            self.cluster.connect(user=user, mechanism="SCRAM-SHA-512")


for one in CALLERS:
    setattr(Admins, one.driver.case, lambda self, caller=one: self.look_at(caller))
    if one is not KAFKAJS:
        setattr(Users, one.driver.case, lambda self, caller=one: self.look_at(caller))

if __name__ == "__main__":
    results.main()
