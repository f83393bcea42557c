import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readContexts } from '../../src/terminal/contexts/context-file.js';
import { FakeTerminal } from '../cli/fake-terminal.js';

it.each([
  ['\n\n{"current": "a",\n}', 4],
  ['\uFEFF{\r\n"current": prod,\r\n"contexts": {}}', 2],
  ['{\n"contexts":\n\n', 2],
])('names the line of the syntax error in %j', (text, line) => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = path.join(directory, 'contexts.json');
  writeFileSync(file, text, { mode: 0o600 });
  const terminal = new FakeTerminal();
  terminal.environment.QUORATE_CONTEXTS_FILE = file;
  expect(() => readContexts(terminal)).toThrow(new RegExp(`it is not valid JSON at line ${line}$`));
});
