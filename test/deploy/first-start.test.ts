/** A new cluster needs every listed member. `verify -- manifests` checks that these manifests match the chart. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { packageFile } from '../../src/base/package.js';

const read = (name: string) => readFileSync(packageFile(`deploy/kubernetes/${name}.yaml`), 'utf8');

it('Kubernetes starts all listed members, and resolves their names, before any is ready', () => {
  const { spec } = parse(read('statefulset'));
  const { members } = parse(readFileSync(packageFile('deploy/kubernetes/cluster.yml'), 'utf8'));
  const services = parseAllDocuments(read('services')).map((each) => each.toJS());
  expect(spec.podManagementPolicy).toBe('Parallel');
  expect(spec.replicas).toBeGreaterThanOrEqual(members.length);
  expect(services.find(({ metadata }) => metadata.name === spec.serviceName).spec.publishNotReadyAddresses).toBe(true);
});
