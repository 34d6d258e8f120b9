// The address holds what is shown, as #VIEW?NAME=VALUE, so that links, reloading and the back button work.
import { useLayoutEffect, useState } from "preact/hooks";

export const formOf = (params) =>
  new URLSearchParams(Object.entries(params).filter(([, value]) => (value ?? "") !== ""));

export const link = (view, params = {}) => `#${view}?${formOf(params)}`.replace(/\?$/, "");

function current() {
  const [, view, query] = location.hash.match(/^#?([^?]*)(.*)/);
  return { view: view || "cluster", params: Object.fromEntries(new URLSearchParams(query)) };
}

// Changes parameters of the present view. A list returns to its first page unless `page` is among them.
export function change(changes) {
  const { view, params } = current();
  location.replace(link(view, { ...params, page: "", ...changes }));
}

export function useAddress() {
  const [address, setAddress] = useState(current);
  useLayoutEffect(() => addEventListener("hashchange", () => setAddress(current())), []);
  return address;
}
