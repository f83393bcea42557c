/**
 * Resolves the types of unquoted YAML scalars. The versions disagree: in YAML 1.1, which Spring uses, `0755` is octal
 * and `off` is false.
 */
import { decimalOf, NULL, type Scalar } from './node.js';

/** Resolves a scalar with the YAML 1.2 core schema. Returns undefined for a string. */
export function resolveYaml12(text: string): Scalar | undefined {
  if (/^(?:true|True|TRUE|false|False|FALSE)$/.test(text)) return { type: 'boolean', text: text.toLowerCase() };
  if (/^(?:0o[0-7]+|0x[\da-fA-F]+)$/.test(text)) return decimalOf(String(BigInt(text)));
  if (/^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/.test(text)) return decimalOf(text);
  return resolveCommon(text);
}

/** SnakeYAML reads a longer scalar as a string. */
const maxNumberLength = 1_024;
const number11 = new RegExp(
  `^[-+]?(?:${[
    /0|[1-9][\d_]*(?::[0-5]?\d)*/,
    /0b_*[01][01_]*|0_*[0-7][0-7_]*|0x_*[\da-fA-F][\da-fA-F_]*/,
    /(?:\d[\d_]*\.[\d_]*|\._*\d[\d_]*)(?:[eE][-+]?\d+)?|\d[\d_]*[eE][-+]?\d+/,
    /\d[\d_]*(?::[0-5]?\d)+\.[\d_]*/,
  ]
    .map(({ source }) => source)
    .join('|')})$`,
);

/**
 * YAML 1.1 as Spring Boot configures SnakeYAML: `y`, `n` and timestamps are strings. Returns undefined for a string.
 */
export function resolveYaml11(text: string): Scalar | undefined {
  if (/^(?:true|True|TRUE|yes|Yes|YES|on|On|ON)$/.test(text)) return { type: 'boolean', text: 'true' };
  if (/^(?:false|False|FALSE|no|No|NO|off|Off|OFF)$/.test(text)) return { type: 'boolean', text: 'false' };
  if (text.length > maxNumberLength || !number11.test(text)) return resolveCommon(text);
  const sign = text.startsWith('-') ? '-' : '';
  const digits = text.replace(/^[-+]|_/g, '');
  if (/^(?:0b[01]+|0x[\da-fA-F]+)$/.test(digits)) return decimalOf(sign + BigInt(digits));
  if (/^0[0-7]+$/.test(digits)) return decimalOf(sign + BigInt(`0o${digits}`));
  if (/^(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/.test(digits)) return decimalOf(sign + digits);
  const [, base60 = '', fraction = ''] = /^([\d:]+)(.*)/.exec(digits) ?? [];
  return decimalOf(sign + base60.split(':').reduce((sum, part) => sum * 60n + BigInt(part), 0n) + fraction);
}

function resolveCommon(text: string): Scalar | undefined {
  if (/^(?:|~|null|Null|NULL)$/.test(text)) return NULL;
  if (/^[-+]?\.(?:inf|Inf|INF)$/.test(text)) return { type: 'float', text: text.startsWith('-') ? '-inf' : 'inf' };
  return /^\.(?:nan|NaN|NAN)$/.test(text) ? { type: 'float', text: 'nan' } : undefined;
}
