/** Parses the JSON of Consul's responses and export files. */
import * as z from 'zod';
import { parseJson, syntaxProblemIn } from '../../../base/json/parse-json.js';

/** The flags of a key have 64 bits, which a JavaScript number cannot hold, so they are quoted before parsing. */
const unquotedFlags = /("flags"\s*:\s*)(\d+)(?=\s*[,}])/gi;

const flagsError = 'expected an unsigned 64-bit integer';
export const flags = z
  .string(flagsError)
  .refine((digits) => /^(?:0|[1-9]\d{0,19})$/.test(digits) && BigInt(digits) < 2n ** 64n, flagsError);

/** @param failure creates the error for text that is not JSON or does not match the schema */
export function parseWithSchema<T>(text: string, schema: z.ZodType<T>, failure: (reason: string) => Error): T {
  const json = parseJson(text.replace(unquotedFlags, '$1"$2"'));
  if (json === undefined)
    throw failure(`it is not valid JSON at line ${syntaxProblemIn(text)?.line ?? 1}, or it is incomplete`);
  const result = schema.safeParse(json);
  if (result.success) return result.data;
  const { path = [], message = '' } = result.error.issues[0] ?? {};
  throw failure(path.length === 0 ? message : `${z.core.toDotPath(path)}: ${message}`);
}

/** Go encodes an empty list or map as null, or omits it. */
export function orElse<T>(schema: z.ZodType<T>, empty: NoInfer<T>): z.ZodType<T> {
  return schema.nullish().transform((value) => value ?? empty);
}

export function listOf<T>(element: z.ZodType<T>): z.ZodType<readonly T[]> {
  return orElse(z.array(element), []);
}

export const text = orElse(z.string(), '');
