// The same front for each system. The load generator asks it over a Unix socket, which also leads into a network namespace.
const { spawn } = require("node:child_process");
const http = require("node:http");
const { setTimeout: pause } = require("node:timers/promises");

const [socket, folder] = process.argv.slice(2);
const steps = 5;
let started = 0;

// Each route takes a new id. The route "run" waits for the result of a workflow, which must be the number of its steps.
function serve(routes) {
  const answer = async (request, response) => {
    try {
      const result = await routes[request.url.slice(1)](`w${++started}`);
      response.writeHead(request.url !== "/run" || result === steps ? 200 : 500).end(`${result}`);
    } catch (failure) {
      response.writeHead(500).end(`${failure}`);
    }
  };
  http.createServer({ keepAliveTimeout: 0 }, answer).listen(socket);
}

function startServer(program, parameters, variables = {}) {
  spawn(program, parameters, { cwd: folder, env: { ...process.env, ...variables }, stdio: "inherit" });
}

async function whenUp(attempt) {
  for (let left = 240; ; left--) {
    try {
      return await attempt();
    } catch (failure) {
      if (left === 0) throw failure;
      await pause(500);
    }
  }
}

module.exports = { serve, startServer, steps, whenUp };
