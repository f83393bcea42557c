/** Builds the release, once per run. */
import path from 'node:path';
import type { TestProject } from 'vitest/node';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { runOrThrow } from '../compat/processes.js';
import { root as checkout } from '../docs/page.js';

declare module 'vitest' {
  interface ProvidedContext {
    /** The directory of the release. Tests may create directories beside it. */
    release: string;
  }
}

export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  // The task has two projects, which share the release.
  const root = project.vitest.getRootProject();
  if (root.getProvidedContext().release) return async () => {};
  const work = temporaryDirectory('quorate-');
  const release = path.join(work, 'release');
  await runOrThrow(['npm', 'run', 'release', '--', '--out', release], { cwd: checkout });
  // `npm run` exports its settings, which would point the installations at the checkout.
  delete process.env.npm_config_local_prefix;
  root.provide('release', release);
  return () => removeDirectory(work);
}
