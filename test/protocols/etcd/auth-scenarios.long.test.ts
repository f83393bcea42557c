/**
 * Replays the auth scenarios against responses recorded from etcd 3.7.4. `npm run verify -- etcd-auth` runs them
 * against real etcd and a real member.
 */
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import { startApi } from '../../server/api-client.js';
import { authority, credentialsOf, memberTexts } from '../../support/certificates.js';
import { play } from './auth/play.js';
import { expected, readScenarios } from './auth/script.js';

const scenarios = readScenarios();
const ca = await authority();
const credentials = credentialsOf(await memberTexts(ca, 'n1'));

test.each(scenarios)('$name', async (scenario) => {
  const tls = { credentials, minVersion: 'TLSv1.2', certificates: 'optional', allowsPlaintext: () => true } as const;
  const { replica, server, stop } = await startApi(silentLog, { tls });
  onTestFinished(stop);
  replica.advance(0);
  const address = `127.0.0.1:${server.port}`;
  const played = await play(scenario, { plain: address, secure: address, ca, advance: (ms) => replica.advance(ms) });
  expect(played).toEqual(expected(scenario, 'quorate'));
});

test('every expected difference is real and is explained on the compatibility page', () => {
  const page = readFileSync(new URL('../../../docs/compatibility/etcd.md', import.meta.url), 'utf8').toLowerCase();
  const steps = scenarios.flatMap((scenario) => scenario.steps);
  expect(
    steps.filter(
      ({ here, etcd }) => here && (here.answer === etcd || !page.includes(`\n| ${here.row.toLowerCase()} |`)),
    ),
  ).toEqual([]);
});
