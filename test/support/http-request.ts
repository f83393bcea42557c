import { type Input, partsOf, type RouteName } from '../../src/wire/http/routes.js';

/** The method, URL and body of a request to `/api/v1`. */
export function requestOf<Name extends RouteName>(name: Name, input: Input<Name>) {
  const { method, path } = partsOf(name);
  const fields = new Map<string, unknown>(Object.entries(input).filter(([, value]) => value !== undefined));
  const url = path.replace(/\{(\w+)\.*\}/g, (_all, field: string) => {
    const value = String(fields.get(field));
    fields.delete(field);
    return encodeURIComponent(value);
  });
  if (method !== 'GET') return { method, url, body: JSON.stringify(Object.fromEntries(fields)) };
  return {
    method,
    url: `${url}?${new URLSearchParams([...fields].map(([key, value]): [string, string] => [key, String(value)]))}`,
  };
}
