const restate = require("@restatedev/restate-sdk");
const { serve, startServer, steps, whenUp } = require("./front");

const nodes = [1, 2, 3];

const row = restate.workflow({
  name: "row",
  handlers: {
    run: async (context) => {
      let count = 0;
      for (let left = steps; left > 0; left--) count = await context.run("step", () => count + 1);
      return count;
    },
  },
});

async function post(url, body) {
  const response = await fetch(url, { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

async function main() {
  const program = `${__dirname}/node_modules/@restatedev/restate-server-linux-${process.arch}/bin/restate-server`;
  nodes.forEach((node) => startServer(program, [], {
    RESTATE_NODE_NAME: `n${node}`,
    RESTATE_AUTO_PROVISION: `${node === 1}`,
    RESTATE_DEFAULT_REPLICATION: "2",
    RESTATE_LISTEN_MODE: "tcp",
    RESTATE_BIND_ADDRESS: `127.0.0.1:512${node}`,
    RESTATE_ADVERTISED_ADDRESS: `http://127.0.0.1:512${node}`,
    RESTATE_METADATA_CLIENT__ADDRESSES: JSON.stringify(nodes.map((other) => `http://127.0.0.1:512${other}`)),
    RESTATE_INGRESS__BIND_ADDRESS: `127.0.0.1:808${node}`,
    RESTATE_ADMIN__BIND_ADDRESS: `127.0.0.1:907${node}`,
    RESTATE_DISABLE_TELEMETRY: "true",
    RESTATE_LOG_FILTER: "error",
  }));
  await restate.serve({ services: [row], port: 9080, logger: () => {} });
  await whenUp(() => post("http://127.0.0.1:9071/deployments", { uri: "http://127.0.0.1:9080" }));
  serve({ run: (id) => post(`http://127.0.0.1:8081/row/${id}/run`, {}) });
}

main();
