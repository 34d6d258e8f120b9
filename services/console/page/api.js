// Requests to the broker that served the page (services/console/api.h). 64-bit numbers come as strings.
import { useEffect, useState } from "preact/hooks";
import { formOf } from "./address.js";

const REFRESH_MS = 3000;
const TIMEOUT_MS = 30000;
const GATEWAY_ERRORS = [502, 504];
const NO_ANSWER = {
  error: "This broker does not respond. Wait for it, or open the console of another broker.",
  lost: true,
};

// Gives { data } or { error }, a sentence, with `lost` if the broker's answer did not come.
// pairs: [name, value or null], ...
export async function ask(view, params, pairs = []) {
  const body = formOf(params);
  for (const [name, value] of pairs) {
    body.append("name", name);
    if (value != null) body.append("value", value);
  }
  try {
    // fetch() refuses a relative address if the page was opened with a login in its own.
    const answer = await fetch(new URL(`api/${view}`, location.origin + location.pathname), {
      method: "POST",
      headers: { "X-Kronika-Console": "1" },
      body,
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    if (GATEWAY_ERRORS.includes(answer.status)) return NO_ANSWER;
    return answer.ok
      ? { data: await answer.json() }
      : { error: (await answer.text()) || `HTTP status ${answer.status}` };
  } catch {
    return NO_ANSWER;
  }
}

export async function askToChange(...request) {
  const answer = await ask(...request);
  if (!answer.lost) return answer;
  return { error: `${answer.error}\nThe change may still have been applied. Check before you retry.` };
}

// Asks until the returned function is called. A hidden tab asks only once, and a slow cluster is asked less often.
export function poll(request, take, pauseMs) {
  let stopped = false;
  (async () => {
    for (let first = true; !stopped; first = false) {
      const begin = performance.now();
      const answer = (first || !document.hidden) && (await request());
      if (answer && !stopped) take(answer);
      const tookMs = Math.min(performance.now() - begin, TIMEOUT_MS);
      await new Promise((resolve) => setTimeout(resolve, Math.max(pauseMs, 2 * tookMs)));
    }
  })();
  return () => (stopped = true);
}

export const refreshViews = () => dispatchEvent(new Event("refresh"));

// The newest answer of a view. After an error, `data` is that of the last good answer.
export function useView(view, params) {
  const [answer, setAnswer] = useState({});
  const key = `${view}?${formOf(params)}`;
  const take = ({ data, error }) => setAnswer((old) => ({ data: data ?? old.data, error, key }));
  const [refresh, setRefresh] = useState(null);
  useEffect(() => {
    addEventListener("refresh", setRefresh);
    return () => removeEventListener("refresh", setRefresh);
  }, []);
  useEffect(() => poll(() => ask(view, params), take, REFRESH_MS), [key, refresh]);
  return { ...answer, loading: answer.key !== key };
}
