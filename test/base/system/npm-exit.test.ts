import { expect, it } from 'vitest';
import { mayDetach } from '../../../src/base/system/npm-exit.js';

it.each([
  'quorate up',
  'cd cluster && quorate up > log 2>&1',
  'quorate up | tee log',
  "quorate run --check 'http://localhost/?a&b' -- node . --source x",
])('the script "%s" waits for its command', (script) => {
  expect(mayDetach(script)).toBe(false);
});

it.each([
  'quorate up &',
  'quorate up > log 2>&1 & npm test',
  // For dash, this is a background command and a redirection.
  'quorate up &> log',
  `echo "it's starting"; quorate up & echo "it's up"`,
  'nohup quorate up',
  'PORT=1 /usr/bin/setsid quorate up',
  'cd cluster && . ./start.sh',
])('the script "%s" may leave its command running', (script) => {
  expect(mayDetach(script)).toBe(true);
});
