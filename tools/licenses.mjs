import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { root } from './project.mjs';

/** Returns the license notices of components (see components.mjs). Throws if one has no license text. */
export function licensesOf(components, heading = 'The files beside this one contain these packages.') {
  const texts = components.map((each) => `${each.name} ${each.version} (${each.license})\n\n${noticeOf(each)}`);
  return `${heading}\n\n${texts.join(`\n${'-'.repeat(80)}\n\n`)}`;
}

function noticeOf({ name, version, directory }) {
  const read = (...parts) => readFileSync(path.resolve(root, ...parts), 'utf8');
  const files = readdirSync(path.resolve(root, directory)).sort();
  const textsOf = (pattern) => files.filter((file) => pattern.test(file)).map((file) => read(directory, file));
  const licenses = textsOf(/^(?:licen[cs]e|copying)/i);
  const supplied = `tools/license-texts/${name.replace('/', '+')}.txt`;
  if (licenses.length === 0 && existsSync(path.join(root, supplied))) licenses.push(read(supplied));
  if (licenses.join('').trim() === '')
    throw new Error(`${name} ${version} has no license text; copy it from the project's repository to ${supplied}`);
  return [...licenses, ...textsOf(/^(?:copyright|third-?party-?)?notice/i)].join('\n');
}
