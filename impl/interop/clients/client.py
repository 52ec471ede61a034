"""Tests an agent through python-consul, with the calls that it documents. Argument: the port of the HTTP API.

Debian's release of the library sends some writes as GET, which Consul has rejected since 1.0; those calls are omitted.
"""
import os
import sys
import time

import consul

env, tls = os.environ, {}
# The library leaves its token out of some requests, and puts it into an unknown field of others.
token = env.pop("CONSUL_HTTP_TOKEN", None)
if "CONSUL_CACERT" in env:
    tls = dict(scheme="https", verify=env["CONSUL_CACERT"],
               cert=(env["CONSUL_CLIENT_CERT"], env["CONSUL_CLIENT_KEY"]))
c = consul.Consul(port=int(sys.argv[1]), **tls)
c.http.session.headers["X-Consul-Token"] = token
assert c.status.leader()
assert "m" not in c.catalog.services()[1]

assert c.kv.put("py/a", "1") and c.kv.put("py/b/c", "2")
index, entry = c.kv.get("py/a")
assert entry["Value"] == b"1", entry
assert not c.kv.put("py/a", "x", cas=1) and c.kv.put("py/a", "x", cas=entry["ModifyIndex"])
assert c.kv.get("py/", keys=True, separator="/")[1] == ["py/a", "py/b/"]
assert c.kv.get("py/none")[1] is None
assert c.kv.get("py/a", index=index, wait="1s")[1]["Value"] == b"x"

session = c.session.create(name="py", ttl=10, lock_delay=0)
assert c.kv.put("py/lock", "me", acquire=session)
assert c.kv.get("py/lock")[1]["Session"] == session
assert c.session.renew(session)["ID"] == session
assert c.session.destroy(session) and "Session" not in c.kv.get("py/lock")[1]

assert c.agent.service.register("py-web", service_id="py-1", port=80, tags=["v1"])
nodes = c.health.service("py-web", passing=True)[1]
assert [n["Service"]["Port"] for n in nodes] == [80], nodes
assert c.agent.services()["py-1"]["Tags"] == ["v1"]

assert c.catalog.register("py-ext", "192.0.2.7", service={"Service": "py-db", "Port": 5432})
assert c.catalog.service("py-db")[1][0]["Address"] == "192.0.2.7"
assert c.catalog.deregister("py-ext")

assert c.event.fire("py-deploy", "now")
deadline = time.monotonic() + 60
while not c.event.list("py-deploy")[1]:  # with ACLs a server fires the event, which arrives later by gossip
    assert time.monotonic() < deadline
    time.sleep(0.1)
query = c.query.create("py-web", name="py-query")["ID"]
assert c.query.execute("py-query")["Service"] == "py-web" and c.query.delete(query)
assert c.kv.delete("py/", recurse=True) and c.kv.get("py/", recurse=True)[1] is None
print("all done")
