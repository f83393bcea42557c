/** For a new document of this name. */
export function contentTypeFor(name: string): string {
  if (/\.json$/i.test(name)) return 'application/json';
  return /\.ya?ml$/i.test(name) ? 'application/yaml' : '';
}

const formats = [
  { format: 'JSON', type: /[/+]json$/, ending: /\.json$/i },
  { format: 'YAML', type: /[/+-]ya?ml$/, ending: /\.ya?ml$/i },
  { format: 'TOML', type: /[/+-]toml$/, ending: /\.toml$/i },
  { format: 'properties', type: /[/-]properties$/, ending: /\.properties$/i },
  { format: 'env', type: /[/-](?:dot)?env$/, ending: /\.env$/i },
] as const;

export type Format = (typeof formats)[number]['format'] | 'text';

/** What its content type says, or else the ending of its key. */
export function declaredFormat({ contentType, key }: { contentType: string; key: string }): Format | undefined {
  const mediaType = contentType.replace(/;.*/s, '').trim().toLowerCase();
  return (formats.find(({ type }) => type.test(mediaType)) ?? formats.find(({ ending }) => ending.test(key)))?.format;
}
