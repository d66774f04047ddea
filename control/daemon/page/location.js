// The state of the open view is the query in the page's address. A reload, a copied link and the
// browser's history therefore restore it, and nothing else has to store it.

// These apply to all views, so every link carries them.
const shared_names = ['internal', 'range'];

/** @returns {{path: string, query: URLSearchParams}} */
export function current_location() {
  const [, path, query] = location.hash.match(/^#?\/?([^?]*)\??(.*)$/s);
  return {path, query: new URLSearchParams(query)};
}

/**
 * @param {string} name
 * @returns {string} the parameter of the open view, or an empty text
 */
export const recall = name => current_location().query.get(name) ?? '';

/**
 * The address of a view. Parameters without a value are left out.
 * @param {string} view
 * @param {Record<string, string | number | undefined>} [parameters]
 * @returns {string}
 */
export function address(view, parameters = {}) {
  const {query: own} = current_location();
  const all = {...Object.fromEntries(shared_names.map(name => [name, own.get(name)])),
    ...parameters};
  const query = new URLSearchParams(Object.entries(all).filter(([, value]) => value));
  return `#/${view}${String(query) && '?'}${query}`;
}

/**
 * Changes parameters of the open view. The view is not built again, so its controls keep the focus.
 * The window's event `viewstate` asks for its update.
 * @param {Record<string, string | number | undefined>} changes
 */
export function remember(changes) {
  const {path, query} = current_location();
  const next = address(path, {...Object.fromEntries(query), ...changes});
  if (next === location.hash) return;
  history.replaceState(null, '', next);
  dispatchEvent(new Event('viewstate'));
}
