import { expect, test } from 'vitest';
import { boundAddress, withListenHost } from '../../../src/member/settings/listening.js';
import { parseSettings } from '../../../src/member/settings/settings.js';

const settingsWith = (line: string) =>
  parseSettings(`cluster: c\nmembers: [{ name: n1, client: "localhost:1", peer: "localhost:2" }]\n${line}`, 'c.yml');

test.each([
  [undefined, '', 'localhost:1'],
  ['127.0.0.2', '', '127.0.0.2:1'],
  ['0.0.0.0', 'tls: {}', '0.0.0.0:1'],
  ['::', 'insecure: true', '[::]:1'],
])('--listen %s with "%s" binds %s', (host, line, bound) => {
  expect(boundAddress('localhost:1', withListenHost(host, settingsWith(line)))).toBe(bound);
});

test('--listen does not expose a member without TLS to other hosts', () => {
  expect(() => withListenHost('0.0.0.0', settingsWith(''))).toThrow('TLS is not configured');
});
