import path from 'node:path';
import { expect, it } from 'vitest';
import { auditDirectoryOf, parseSettings } from '../../../src/member/settings/settings.js';

const parse = (audit: string) =>
  parseSettings(
    `cluster: c\nmembers: [{ name: n1, client: "127.0.0.1:1", peer: "127.0.0.1:2" }]\naudit: { ${audit} }`,
    'etc/c.yml',
  );

it.each([
  ['', 'etc/data/n1/audit', { mode: 'auto', reads: false, fileBytes: 64 << 20, files: 10, isDefault: true }],
  ['files: 10', 'etc/data/n1/audit', { fileBytes: 64 << 20, isDefault: false }],
  ['mode: off, directory: trail, size: 1MiB', 'etc/trail/n1', { mode: 'off', fileBytes: 1 << 20, isDefault: false }],
])('reads audit: { %s }', (text, directory, audit) => {
  const settings = parse(text);
  expect(settings.audit).toMatchObject(audit);
  expect(settings.members.map((member) => auditDirectoryOf(settings, member))).toEqual([path.resolve(directory)]);
});

it.each(['mode: yes', 'files: 1', 'size: 1KiB', 'directory: ""'])('rejects %s', (text) => {
  expect(() => parse(text)).toThrow(`audit.${text.split(':')[0]} must`);
});
