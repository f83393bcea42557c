/** Checks the alert rules with promtool. test/deploy/alerts.long.test.ts checks their metrics and links. */
import path from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../docs/page.js';
import { succeed } from '../podman.js';

test.each([
  ['check', path.join(root, 'deploy/prometheus/alerts.yml')],
  ['test', path.join(import.meta.dirname, 'alert-cases.yml')],
])('promtool %s rules passes', async (command, file) => {
  expect(await succeed(['promtool', command, 'rules', file])).toContain('SUCCESS');
});
