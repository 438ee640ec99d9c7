// Requests to the application. One that fails throws an error, whose message the caller must show.
import { model } from './model.js';

const TIMEOUT = 15000;

// Without this, Spring Security would remember a poll as the page to show after the next login.
const HEADERS = { Accept: 'application/json' };

const polls = [];

// A response without JSON is a failure too: after a logout, it is the login page with status 200.
export async function bodyOf(response) {
  const body = await response?.json().catch(() => null);
  if (!response?.ok || !body) {
    const message = body?.error ?? (!response ? 'no response' : response.redirected ? 'you are logged out. Reload the page' : response.ok ? 'an unexpected response. Reload the page' : `status ${response.status}`);
    throw Object.assign(new Error(message), { status: response?.status });
  }
  return body;
}

export async function get(path, parameters) {
  const query = parameters ? `?${new URLSearchParams(parameters)}` : '';
  return bodyOf(await fetch(`api/${path}${query}`, { headers: HEADERS, signal: AbortSignal.timeout(TIMEOUT) }).catch(() => null));
}

// Reads now and after each interval, and calls done(result, null) or done(null, problem). A read may query the database,
// so a hidden page repeats none. Returns a function that reads again immediately.
export function poll(interval, read, done) {
  let round = 0;
  let timer = 0;
  const wait = () => {
    timer = setTimeout(() => (document.hidden || model.cutSince ? wait() : refresh()), interval);
  };
  async function refresh() {
    const mine = ++round;
    clearTimeout(timer);
    const outcome = await read().then((result) => [result, null], (error) => [null, error.message]);
    // a late answer is dropped, because the user has asked for something else meanwhile
    if (mine === round) {
      wait();
      done(...outcome);
    }
  }
  polls.push(refresh);
  refresh();
  return refresh;
}

export const refreshAll = () => polls.forEach((refresh) => refresh());
