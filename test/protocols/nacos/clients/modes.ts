/** Runs a suite with authentication disabled and enabled, as a Vitest project each. Each test builds on the previous ones. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, inject } from 'vitest';
import { Deployment, type DeploymentOptions } from './deployment.js';

declare module 'vitest' {
  interface ProvidedContext {
    /** The parts that were selected on the command line. */
    parts: readonly string[];
    auth: 'off' | 'on';
  }
}

export function inEachMode(
  title: string,
  { grants, ...options }: DeploymentOptions,
  suite: (deployment: () => Deployment, auth: boolean) => void,
): void {
  const auth = inject('auth');
  describe(`${title}, authentication ${auth}`, () => {
    let deployment: Deployment;
    beforeAll(async () => {
      deployment = await Deployment.start({ ...options, grants: auth === 'on' ? grants : undefined });
    });
    afterAll(async () => {
      // The logs are too long to print, and the cluster's directory is about to be removed.
      const file = path.join(import.meta.dirname, `${title.split(' ')[0]?.toLowerCase()}-auth-${auth}.log`);
      writeFileSync(file, deployment?.logs() ?? '');
      await deployment?.stop();
    });
    suite(() => deployment, auth === 'on');
  });
}
