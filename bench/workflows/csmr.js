const { NoOpLogger, TaskHubGrpcClient, TaskHubGrpcWorker } = require("@microsoft/durabletask-js");
const { serve, steps } = require("./front");

const step = async (_, count) => count + 1;

async function* row(context) {
  let count = 0;
  for (let left = steps; left > 0; left--) count = yield context.callActivity(step, count);
  return count;
}

async function* sleep(context) {
  yield context.createTimer(86400);
}

async function main() {
  const options = { hostAddress: process.argv[4], logger: new NoOpLogger() };
  const [client, worker] = [new TaskHubGrpcClient(options), new TaskHubGrpcWorker(options)];
  [row, sleep].forEach((workflow) => worker.addOrchestrator(workflow));
  worker.addActivity(step);
  await worker.start();
  const start = (workflow, instanceId) => client.scheduleNewOrchestration(workflow, undefined, { instanceId });
  serve({
    run: async (id) => JSON.parse((await client.waitForOrchestrationCompletion(await start(row, id), true, 60)).serializedOutput),
    sleep: (id) => start(sleep, id),
  });
}

main();
