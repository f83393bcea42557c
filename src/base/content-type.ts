/** For a new document of this name. */
export function contentTypeFor(name: string): string {
  if (/\.json$/i.test(name)) return 'application/json';
  return /\.ya?ml$/i.test(name) ? 'application/yaml' : '';
}
