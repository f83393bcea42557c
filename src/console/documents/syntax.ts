/** Syntax checks for JSON and YAML documents. The parsers are loaded on demand. */
import { contentTypeFor } from '../../base/content-type.js';
export type Format = 'JSON' | 'YAML';

export interface SyntaxProblem {
  /** The character offset of the error. */
  readonly offset: number;
  readonly message: string;
}

export type Check = (text: string) => SyntaxProblem | undefined;

/** Detects the format from the content type or, if there is none, from the file extension. */
export function formatOf(name: string, contentType: string): Format | undefined {
  const [type = ''] = (contentType || contentTypeFor(name)).toLowerCase().split(';');
  if (/[/+]json$/.test(type.trim())) return 'JSON';
  return /[/+-]ya?ml$/.test(type.trim()) ? 'YAML' : undefined;
}

export async function checkOf(format: Format): Promise<Check> {
  return format === 'JSON' ? (await import('./check-json.js')).checkJson : (await import('./check-yaml.js')).checkYaml;
}
