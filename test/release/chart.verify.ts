/** Installs the packaged chart on a real control plane, with the manual's commands. */
import { cpSync, rmSync } from 'node:fs';
import { expect, inject, test } from 'vitest';
import { ProcessCluster } from '../deploy/manifests/process-cluster.js';
import { kubernetesPage } from '../deploy/site.js';
import { commandsOf, version } from './installation.js';

const cluster = new ProcessCluster();
const { desk } = cluster;

test('the chart runs three members', async () => {
  rmSync(desk.file('deploy'), { recursive: true });
  cpSync(inject('release'), desk.directory, { recursive: true });
  await desk.type(kubernetesPage.blocks('sh', 'Prepare').join(''));
  await desk.type(commandsOf('Helm chart'));
  expect(JSON.parse(await desk.type('helm list --namespace quorate --output json'))).toMatchObject([
    { chart: `quorate-${version}`, app_version: version },
  ]);
  await cluster.ready('quorate', 'quorate-', 3);
  cluster.connect();
  await cluster.type('quorate config put prod/greeting hello');
  expect(await cluster.type('quorate config get prod/greeting')).toContain('hello');
});
