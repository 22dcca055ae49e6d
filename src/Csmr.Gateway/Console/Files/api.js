// Requests to the gateway. The caller's key lives in this tab only.

const keyName = 'csmr-key';

// After these times the figures on a page count as old, a read is given up, and a change is given up.
const [lateMs, readLimitMs, changeLimitMs] = [6_000, 15_000, 60_000];

let clockOffsetMs = 0;

/** The time at the gateway, to about a second. The clock of this computer may be wrong. */
export const gatewayTime = () => Date.now() + clockOffsetMs;

/** The gateway's answer to a request that it did not serve (RFC 9457). */
export class Problem extends Error {
  /** @param {number} status @param {any} body */
  constructor(status, body) {
    super(body.detail ?? `The gateway answered with status ${status}.`);
    this.status = status;
    this.body = body;
  }
}

/** No answer came: the gateway, or the way to it, is down. */
export class NoAnswer extends Error {}

/** Keeps the caller's key; forgets it if it is empty. @param {string} key */
export function setKey(key) {
  if (key) {
    sessionStorage.setItem(keyName, key);
  } else {
    sessionStorage.removeItem(keyName);
  }
}

/** Whether a key is kept. */
export const hasKey = () => sessionStorage.getItem(keyName) !== null;

/**
 * Sends a request.
 * @param {string} path below the server's address, for example `/v1/overview`
 * @param {RequestInit} [options] without a signal, the request ends after a minute
 * @returns {Promise<Response>} an answer with a status below 400
 * @throws {Problem | NoAnswer}
 */
export async function send(path, options = {}) {
  const headers = new Headers(options.headers);
  const key = sessionStorage.getItem(keyName);
  if (key) {
    headers.set('Authorization', `Bearer ${key}`);
  }

  let answer;
  try {
    // The console is at /console/, also behind a proxy that adds a prefix.
    answer = await fetch(new URL(`..${path}`, document.baseURI), { signal: AbortSignal.timeout(changeLimitMs), ...options, headers, cache: 'no-store' });
  } catch {
    throw new NoAnswer('The gateway does not answer.');
  }

  const offsetMs = Date.parse(answer.headers.get('Date') ?? '') + 500 - Date.now();
  clockOffsetMs = Math.abs(offsetMs) > 1500 ? offsetMs : 0;
  if (answer.ok) {
    return answer;
  }

  let body = {};
  try {
    body = await answer.json() ?? {};
  } catch {
    // A proxy may answer with something else.
  }

  if (answer.status === 401) {
    dispatchEvent(new CustomEvent('csmr-unauthenticated', { detail: body.detail }));
  }

  throw new Problem(answer.status, body);
}

/** Reads the JSON of an answer. It may break off, or be the page of a proxy. @param {Response} answer @param {(text: string) => any} parse */
async function receive(answer, parse) {
  try {
    return parse(await answer.text());
  } catch {
    throw new NoAnswer('The answer is incomplete, or does not come from a gateway.');
  }
}

/** Reads a JSON document. @param {string} path @param {RequestInit} [options] @param {(text: string) => any} [parse] */
export const read = async (path, options = {}, parse = JSON.parse) => receive(await send(path, { signal: AbortSignal.timeout(readLimitMs), ...options }), parse);

/** Whether a failure says that the gateway was not reached. A proxy answers for it without the members of a problem. @param {any} cause */
export const isGone = cause => cause instanceof NoAnswer || (cause.status >= 500 && !cause.body.outcome);

/** Reads the overview with all groups. The gateway sends them in pages. */
export async function readAllGroups() {
  const now = await read('/v1/overview?limit=500');
  for (let skip = 500; skip < now.groupCount; skip += 500) {
    now.groups.push(...(await read(`/v1/overview?limit=500&skip=${skip}`)).groups);
  }

  return now;
}

/** A new idempotency key. */
export const newKey = () => `console-${crypto.getRandomValues(new BigUint64Array(2)).join('-')}`;

/**
 * Calls an operation. While its outcome is unknown, the call is sent again with the same key, so it is executed once at most.
 * @param {string} path @param {string} body @param {() => boolean} goesOn is called after each try with an unknown outcome
 * @param {string} [key] the idempotency key
 */
export async function call(path, body, goesOn, key = newKey()) {
  const headers = { 'Content-Type': 'application/json', 'Idempotency-Key': key };
  for (let tries = 1; ; tries++) {
    try {
      return await send(path, { method: 'POST', headers, body });
    } catch (cause) {
      // If a repetition is not served, the first try may still have been executed. A proxy's error says nothing about the outcome.
      const isUnknown = isGone(cause) || (cause.body?.outcome === 'unknown' && cause.body.type !== 'urn:csmr:problem:expired')
        || (tries > 1 && [429, 503].includes(cause.status));
      if (!isUnknown || !goesOn()) {
        throw cause;
      }

      await new Promise(resolve => setTimeout(resolve, 1000 * Math.min(8, tries)));
    }
  }
}

/**
 * Reads documents again and again while the tab is visible. A failure makes the next tries rarer: after 1, 2, 4, then every 8 seconds.
 * A read that is late is told as a failure at once, and may still succeed.
 */
export class Poll {
  #timer = 0;
  #failures = 0;
  #runs = 0;
  #told = 0;
  #isOn = false;
  #look = () => {
    if (!document.hidden) {
      this.#run();
    }
  };

  /** @param {() => Promise<void>} load @param {number} everyMs @param {(cause: Error | null, nextMs: number) => void} tell */
  constructor(load, everyMs, tell) {
    [this.load, this.everyMs, this.tell] = [load, everyMs, tell];
  }

  start() {
    this.#isOn = true;
    document.addEventListener('visibilitychange', this.#look);
    this.#run();
  }

  stop() {
    this.#isOn = false;
    document.removeEventListener('visibilitychange', this.#look);
    clearTimeout(this.#timer);
  }

  /** Tries at once. */
  now() {
    this.#run();
  }

  async #run() {
    clearTimeout(this.#timer);
    const run = ++this.#runs;
    const late = setTimeout(() => this.#isOn && run > this.#told && this.tell(new NoAnswer('The gateway does not answer in time.'), 0), lateMs);
    let cause = null;
    try {
      await this.load();
      this.#failures = 0;
    } catch (error) {
      [cause, this.#failures] = [error, this.#failures + 1];
    }

    clearTimeout(late);
    if (this.#isOn && run > this.#told) {
      this.#told = run;
      const next = cause ? 1000 * 2 ** Math.min(3, this.#failures - 1) : this.everyMs;
      this.tell(cause, next);
      clearTimeout(this.#timer);
      if (!document.hidden) {
        this.#timer = setTimeout(() => this.#run(), next);
      }
    }
  }
}

/** The name of an operation of /v1/operations that is unique in the composition. /v1/me lists these names. @param {any} operation */
export function uniqueName({ service, name, needsService }) {
  return needsService ? `${service}.${name}` : name;
}
