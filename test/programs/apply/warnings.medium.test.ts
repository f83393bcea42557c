import { expect, it } from 'vitest';
import { startAnalysisApi } from '../../server/config/analysis-api.js';
import { inEmptyFolder, manifest, write } from './fixture.js';

async function start(section: string) {
  const { client, quorate } = await startAnalysisApi();
  for (const port of [1, 2]) {
    const instance = { namespace: 'prod', service: 'web', id: `i${port}`, address: '127.0.0.1', port, version: 'v1' };
    await client().registry.grant(instance, { ttlMs: 60_000 });
  }
  inEmptyFolder();
  write(manifest(section));
  return quorate;
}

it.each([
  ['services: {prod/web: {minUsable: 5}}', 'prod/web has 2 usable instances and a minimum of 5'],
  ['services: {prod/web: {selfPreservation: {atLeast: 9}}}', 'prod/web has 2 instances, so self-preservation cannot'],
  ['services: {prod/web: {split: [{version: V1, percent: 5}]}}', 'no usable instance has version "V1"'],
  ['services: {prod/web: {hashHeader: x-user}}', 'the hash header only applies to consistent_hash'],
  ['policies: {prod/web: {requireRelease: true}}', 'policy prod/web: this policy applies only to the document'],
  ['policies: {prod/*: {requireSignal: true}}', 'policy prod/*: direct writes are still allowed; requireRelease'],
  ['policies: {prod/*: {steps: [{percent: 100}]}}', 'policy prod/*: the first step reaches all consumers'],
  [
    'policies: {prod/*: {requireRelease: true}, prod/web/*: {bake: 1m}}',
    'policy prod/web/*: this policy replaces all rules of prod/*',
  ],
])('warns about %s until it is applied', async (section, warning) => {
  const quorate = await start(section);
  const output = expect.stringContaining(`warning: ${warning}`);
  expect(await quorate('plan', 'shop')).toEqual({ code: 7, output });
  expect(await quorate('apply', 'shop')).toEqual({ code: 0, output });
  expect(await quorate('plan', 'shop')).toEqual({ code: 0, output: expect.not.stringContaining('warning') });
});

it.each([
  'services: {prod/web: {minUsable: 1, selfPreservation: {off: true, atLeast: 9}}}',
  'policies: {prod/*: {steps: [{percent: 100, zones: [a]}]}}',
])('does not warn about %s', async (section) => {
  const quorate = await start(section);
  expect(await quorate('plan', 'shop')).toEqual({ code: 7, output: expect.not.stringContaining('warning') });
});
