// SPDX-License-Identifier: Apache-2.0
// Calls of the node's API. Answers are protobuf's JSON: 64-bit numbers are strings, bytes are Base64.
import { toBase64 } from "./format.js";

const TOKEN = "varve.token";

async function post(method, request, authorization) {
  let response;
  let text;
  try {
    response = await fetch(`console/api/${method}`, {
      method: "POST",
      headers: { "Content-Type": "application/json", ...(authorization && { Authorization: authorization }) },
      body: JSON.stringify(request),
      signal: AbortSignal.timeout(12_000),
    });
    text = await response.text();
  } catch {
    throw new Error("This node is not responding. You can open the console on any other node.");
  }
  const answer = response.headers.get("Content-Type")?.startsWith("application/json")
    ? JSON.parse(text)
    : { message: text };
  if (!response.ok) throw Object.assign(new Error(), answer, { status: response.status });
  return answer;
}

export function call(method, request = {}) {
  return post(method, request, isLoggedIn() && `Varve ${sessionStorage.getItem(TOKEN)}`);
}

/** For a part that a page can do without: its failure is the `error` of the answer. */
export function attempt(method, request) {
  return call(method, request).catch((error) => ({ error }));
}

/** The one item of an answer that has an error for each. */
export function only([item]) {
  if (item.error) throw Object.assign(new Error(), item.error);
  return item;
}

export async function logIn(name, password) {
  const { token } = await post("Login", {}, `Basic ${toBase64(`${name}:${password}`)}`);
  sessionStorage.setItem(TOKEN, token);
}

export const logOut = () => sessionStorage.removeItem(TOKEN);
export const isLoggedIn = () => sessionStorage.getItem(TOKEN) !== null;
