/** Whether a text is the JSON or YAML that its document says it is. The parsers are loaded when they are first needed. */
import { contentTypeFor } from '../../base/content-type.js';
export type Format = 'JSON' | 'YAML';

export interface Mistake {
  /** Where in the text. */
  readonly offset: number;
  readonly message: string;
}

export type Check = (text: string) => Mistake | undefined;

/** By the content type; without one by the end of the name. */
export function formatOf(name: string, contentType: string): Format | undefined {
  const [type = ''] = (contentType || contentTypeFor(name)).toLowerCase().split(';');
  if (/[/+]json$/.test(type.trim())) return 'JSON';
  return /[/+-]ya?ml$/.test(type.trim()) ? 'YAML' : undefined;
}

export async function checkOf(format: Format): Promise<Check> {
  return format === 'JSON' ? (await import('./check-json.js')).checkJson : (await import('./check-yaml.js')).checkYaml;
}
