import { remember } from "./names.js";

/** An error from the gateway. `status` is 0 if the gateway did not answer. */
export class Problem extends Error {
  constructor(status, error = {}, wait = 0) {
    super(error.message ?? "The gateway does not answer.");
    this.status = status;
    this.code = error.code;
    this.time = error.time;
    this.user = error.user_id;
    this.behind = error.behind_ms ?? undefined;
    this.wait = wait;
  }
}

export async function ask(path, body) {
  let response;
  try {
    const options = body ? { method: "POST", body: JSON.stringify(body) } : {};
    response = await fetch(`v1/${path}`, { ...options, signal: AbortSignal.timeout(20_000) });
  } catch {
    throw new Problem(0);
  }
  const answer = await response.json().catch(() => null);
  if (!response.ok) throw new Problem(response.status, answer?.error, Number(response.headers.get("Retry-After")));
  // This is not the gateway's answer (for example a hotel's login page), or the answer is incomplete.
  if (!answer) throw new Problem(0);
  remember(answer.profiles);
  return answer;
}

/** Like `ask`, but undefined for a user or a post that does not exist. */
export function askIfExists(path) {
  return ask(path).catch((problem) => {
    if (problem.status !== 404 && problem.status !== 400) throw problem;
  });
}

/** Adds the parameters that have a value to `path`. */
export function query(path, parameters) {
  const given = Object.entries(parameters).filter(([, value]) => value);
  return given.length ? `${path}?${new URLSearchParams(given)}` : path;
}
