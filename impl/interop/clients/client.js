// Tests an agent through the npm package consul, with the calls that it documents. Argument: the
// port of the HTTP API.
const assert = require("assert");
const fs = require("fs");
const Consul = require("consul");

async function main() {
  const env = process.env;
  const tls = env.CONSUL_CACERT && {
    secure: true,
    ca: fs.readFileSync(env.CONSUL_CACERT),
    cert: fs.readFileSync(env.CONSUL_CLIENT_CERT),
    key: fs.readFileSync(env.CONSUL_CLIENT_KEY),
    defaults: { token: env.CONSUL_HTTP_TOKEN },
  };
  const consul = new Consul({ host: "127.0.0.1", port: process.argv[2], ...tls });
  assert(await consul.status.leader());

  assert(await consul.kv.set("js/a", "1"));
  const entry = await consul.kv.get("js/a");
  assert.equal(entry.Value, "1");
  assert(!(await consul.kv.set({ key: "js/a", value: "x", cas: "1" })));
  assert.deepEqual(await consul.kv.keys("js/"), ["js/a"]);
  assert.equal(await consul.kv.get("js/none"), undefined);

  const changed = new Promise((resolve, reject) => {
    const watch = consul.watch({ method: consul.kv.get, options: { key: "js/a" }, backoffFactor: 10 });
    watch.on("change", (data) => {
      if (data.Value !== "2") return;
      watch.end();
      resolve();
    });
    watch.on("error", reject);
  });
  await consul.kv.set("js/a", "2");
  await changed;

  const session = await consul.session.create({ name: "js", ttl: "10s" });
  assert(await consul.kv.set({ key: "js/lock", value: "me", acquire: session.ID }));
  assert.equal((await consul.session.get(session.ID)).Name, "js");
  await consul.session.destroy(session.ID);

  await consul.agent.service.register({ name: "js-web", id: "js-1", port: 80, tags: ["v1"], check: { ttl: "60s" } });
  await consul.agent.check.pass("service:js-1");
  const healthy = await consul.health.service({ service: "js-web", passing: true });
  assert.deepEqual(healthy.map((n) => n.Service.Port), [80]);
  assert.deepEqual((await consul.agent.services())["js-1"].Tags, ["v1"]);
  await consul.agent.service.deregister("js-1");
  assert.deepEqual(await consul.catalog.service.nodes("js-web"), []);

  const results = await consul.transaction.create([{ KV: { Verb: "get", Key: "js/a" } }]);
  assert.equal(results.Results[0].KV.Key, "js/a");
  assert((await consul.event.fire("js-deploy", "now")).ID);
  await consul.kv.del({ key: "js/", recurse: true });
  console.log("all done");
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
