const { Client, Connection } = require("@temporalio/client");
const { NativeConnection, Worker } = require("@temporalio/worker");
const { serve, startServer, steps, whenUp } = require("./front");

async function main() {
  const [address, taskQueue] = ["127.0.0.1:7233", "rows"];
  const flags = ["--headless", "--db-filename", "data.db", "--log-level", "error"];
  startServer(`${__dirname}/programs/bin/temporal`, ["server", "start-dev", ...flags]);
  const client = new Client({ connection: await whenUp(() => Connection.connect({ address })) });
  const worker = await whenUp(async () => Worker.create({
    connection: await NativeConnection.connect({ address }),
    taskQueue,
    workflowsPath: require.resolve("./temporal-row"),
    activities: { step: async (count) => count + 1 },
  }));
  serve({ run: (workflowId) => client.workflow.execute("row", { taskQueue, workflowId, args: [steps] }) });
  await worker.run();
}

main();
