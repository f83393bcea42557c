import { shellWord } from '../text/shell-word.js';

/** A version or a proposal that repeats a redacted value, or was merged from it. */
export interface ValueCopy {
  readonly namespace: string;
  readonly key: string;
  /** 0 for the content of an unpublished proposal. */
  readonly version: number;
  /** True if it was redacted too. It remains if it is in use, or if the history does not show that it is a copy. */
  readonly redacted: boolean;
  /** True if consumers receive it or a proposal needs it. */
  readonly inUse: boolean;
  /** The open proposal that needs it, or 0. */
  readonly proposal: number;
}

/** Converts a decoded message, whose JSON form would have strings for numbers and omit defaults. */
export function plainCopy({ namespace, key, version, redacted, inUse, proposal }: ValueCopy): ValueCopy {
  return { namespace, key, version, redacted, inUse, proposal };
}

/** Says what has happened to a copy, or how to remove it. */
export function copyText({ namespace, key, version, redacted, inUse, proposal }: ValueCopy): string {
  const name = `${namespace}/${key}`;
  const withdraw = `quorate config withdraw ${proposal}`;
  if (version === 0) return `proposal ${proposal} still has a copy, in ${name}; run: ${withdraw}`;
  if (redacted) return `${name}: version ${version} had a copy, and is redacted too`;
  const redact = `quorate config redact ${shellWord(name)} --version ${version}`;
  if (!inUse) return `${name}: version ${version} repeats the value; if it is a copy, run: ${redact}`;
  return proposal
    ? `${name}: version ${version} still has the value, and proposal ${proposal} needs it; run: ${withdraw}, then: ${redact}`
    : `${name}: version ${version} still has the value, and is in use; replace it, then run: ${redact}`;
}
