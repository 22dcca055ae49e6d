const { proxyActivities } = require("@temporalio/workflow");

const { step } = proxyActivities({ startToCloseTimeout: "1 minute" });

exports.row = async function row(steps) {
  let count = 0;
  for (let left = steps; left > 0; left--) count = await step(count);
  return count;
};
