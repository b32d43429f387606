// SPDX-License-Identifier: Apache-2.0
// Calls of the node's API. Answers are protobuf's JSON: 64-bit numbers are strings, bytes are Base64.
import { toBase64 } from "./format.js";

const TOKEN = "varve.token";
export const SESSION = "varve.session";
const TIMEOUT_MILLIS = 12_000;

async function post(method, request, authorization, signal, timeoutMillis = TIMEOUT_MILLIS) {
  let response;
  let text;
  try {
    response = await fetch(`console/api/${method}`, {
      method: "POST",
      headers: { "Content-Type": "application/json", ...(authorization && { Authorization: authorization }) },
      body: JSON.stringify(request),
      signal: AbortSignal.any([AbortSignal.timeout(timeoutMillis), signal].filter(Boolean)),
    });
    text = await response.text();
  } catch {
    throw Object.assign(new Error("This node is not responding."), { isUnreachable: true });
  }
  const answer = response.headers.get("Content-Type")?.startsWith("application/json")
    ? JSON.parse(text)
    : { message: text };
  if (!response.ok) throw Object.assign(new Error(), answer, { status: response.status });
  return answer;
}

/** Aborting the optional `signal` fails the call. */
export function call(method, request = {}, signal = null, timeoutMillis = TIMEOUT_MILLIS) {
  const token = sessionStorage.getItem(TOKEN);
  const authorization = token ? `Varve ${token}` : isLoggedIn() && `Session ${localStorage.getItem(SESSION)}`;
  return post(method, request, authorization, signal, timeoutMillis);
}

/** Reads pages of `ListPartitions` until there are `limit` partitions. A topic that cannot be listed is an error. */
export async function listPartitions(request, signal, limit = Infinity) {
  let partitions = [];
  let pageToken = "";
  do {
    const page = await call("ListPartitions", { ...request, pageToken }, signal);
    if (page.errors.length > 0) throw Object.assign(new Error(), page.errors[0]);
    partitions = partitions.concat(page.partitions);
    pageToken = page.nextPageToken;
  } while (pageToken && partitions.length < limit);
  return { partitions, hasMore: pageToken !== "" };
}

/** Makes a call that the page can do without. A failure becomes the `error` of the response. */
export function attempt(method, request) {
  return call(method, request).catch((error) => ({ error }));
}

/** A denial is the `error` of the answer, so that the page keeps its tabs and shows none of its earlier content. */
export function unlessDenied(method, request) {
  return call(method, request).catch((error) => (error.status === 403 ? { error } : Promise.reject(error)));
}

/** Returns the only item of a response that reports errors per item, or throws its error. */
export function only([item]) {
  if (item.error) throw Object.assign(new Error(), item.error);
  return item;
}

export async function logIn(name, password) {
  const { token } = await post("Login", {}, `Basic ${toBase64(`${name}:${password}`)}`);
  sessionStorage.setItem(TOKEN, token);
}

/** Revokes a password login's token, of which a duplicated tab has a copy. If the node cannot be told, the token expires within an hour. */
export async function revokeToken() {
  if (sessionStorage.getItem(TOKEN) !== null) await attempt("Logout");
}

export function logOut() {
  sessionStorage.removeItem(TOKEN);
  localStorage.removeItem(SESSION);
}

export const isLoggedIn = () => sessionStorage.getItem(TOKEN) !== null || localStorage.getItem(SESSION) !== null;
