export const mediaTypes = {
  JSON: 'application/json',
  YAML: 'application/yaml',
  TOML: 'application/toml',
  properties: 'text/x-java-properties',
  env: 'text/x-env',
} as const;

const formats = [
  { format: 'JSON', type: /[/+]json$/, ending: /\.json$/i },
  { format: 'YAML', type: /[/+-]ya?ml$/, ending: /\.ya?ml$/i },
  { format: 'TOML', type: /[/+-]toml$/, ending: /\.toml$/i },
  { format: 'properties', type: /[/-]properties$/, ending: /\.properties$/i },
  { format: 'env', type: /[/-](?:dot)?env$/, ending: /\.env$/i },
] as const;

export type Format = (typeof formats)[number]['format'] | 'text';

function formatOfExtension(name: string) {
  return formats.find(({ ending }) => ending.test(name))?.format;
}

/** Returns the format that a name stands for: by its extension, or as one of dotenv's, such as `.env.production`. */
export function formatOfName(name: string): Format | undefined {
  return formatOfExtension(name) ?? (/(?:^|\/)\.env\.[\w.-]+$/.test(name) ? 'env' : undefined);
}

/**
 * Returns a stored document's format, based on its content type or, failing that, the file extension of its key. A
 * `.env.production` is an env file only by its content type, so that one stored without a type keeps its merged value.
 */
export function declaredFormat({ contentType, key }: { contentType: string; key: string }): Format | undefined {
  const mediaType = contentType.replace(/;.*/s, '').trim().toLowerCase();
  return formats.find(({ type }) => type.test(mediaType))?.format ?? formatOfExtension(key);
}

/** Returns an empty string if the extension has no registered or customary type, as `.env` does not. */
export function contentTypeOfExtension(name: string): string {
  if (/\.xml$/i.test(name)) return 'application/xml';
  const format = formatOfExtension(name);
  return format && format !== 'env' ? mediaTypes[format] : '';
}

/** Names such as `.env.gpg` and `.env.j2` are made from an env file, or make one. */
const derivedEnding = /\.(?:age|asc|enc|encrypted|gpg|pgp|sig|erb|j2|jinja2?|c?tmpl|tpl|md|php|[cm]?[jt]s)$/i;

/** Infers the content type of a new document from its name. Returns an empty string if it needs none. */
export function contentTypeFor(name: string): string {
  const needsEnvType = formatOfName(name) === 'env' && !formatOfExtension(name) && !derivedEnding.test(name);
  return contentTypeOfExtension(name) || (needsEnvType ? mediaTypes.env : '');
}

/** @param format a format name, or a file name with that extension */
export function contentTypeOfFormat(format: string): string | undefined {
  return /(?:^|\.)html$/i.test(format) ? 'text/html' : contentTypeOfExtension(`.${format}`) || undefined;
}
