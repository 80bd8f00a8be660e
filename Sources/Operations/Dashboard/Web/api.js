// Requests to /api/v1. Errors have a text for people, with the server's advice if there is any.

const limit = 8 * 1024 * 1024;

export async function get(path, signal) {
  const response = await fetch(`api/v1/${path}`, { signal, headers: { accept: "application/json" } });
  const length = Number(response.headers.get("content-length") ?? 0);
  if (length > limit) throw new Error(`the response has ${length} bytes, but this page reads at most ${limit}`);
  if (!response.ok) throw await failure(response);
  return response.json();
}

export async function post(path, body = {}) {
  const response = await fetch(`api/v1/${path}`, {
    method: "POST",
    headers: { "content-type": "application/json", accept: "application/json" },
    body: JSON.stringify(body),
  });
  if (!response.ok) throw await failure(response);
  return [201, 202, 204].includes(response.status) ? undefined : response.json();
}

async function failure(response) {
  try {
    const { error } = await response.json();
    return new Error(error.next ? `${error.message} (${error.next})` : error.message);
  } catch {
    return new Error(`the dashboard answered ${response.status} ${response.statusText}`.trim());
  }
}

/** Joins segments to a path and escapes each one, because names of topics and groups can have any characters. */
export const path = (...segments) => segments.map((segment) => encodeURIComponent(segment)).join("/");
