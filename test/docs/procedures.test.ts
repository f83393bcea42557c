/** Every procedure in docs/operations is run by a test, which takes it from the page by its heading. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import { allPages } from './manual.js';
import { Page, root } from './page.js';
import { perform, stepsIn } from './procedure.js';

const operations = 'test/deploy/operations.verify.ts';
const takingAway = 'test/docs/take-access-away.long.test.ts';
const onKubernetes = 'test/deploy/manifests/procedures.verify.ts';

/** The tests that run each page. Most belong to `verify -- deploy` or `verify -- manifests`. */
const runners: Readonly<Record<string, readonly string[]>> = {
  audit: [operations],
  'backup-and-repair': [operations, 'test/member/backup/offsite.verify.ts', 'test/e2e/two-clusters.verify.ts'],
  deploy: [
    operations,
    ...['site', 'systemd.verify', 'container.verify', 'compose.verify'].map((name) => `test/deploy/${name}.ts`),
  ],
  kubernetes: [
    onKubernetes,
    'test/deploy/kubernetes.verify.ts',
    ...['pods', 'chart'].map((name) => `test/deploy/manifests/${name}.verify.ts`),
  ],
  'kubernetes-backups': [onKubernetes],
  monitoring: [operations],
  quotas: [operations],
  runbook: [operations],
  security: [operations, 'test/e2e/secure-cluster.long.test.ts', takingAway],
  'take-access-away': [takingAway],
  tuning: [operations],
  upgrade: [operations],
};

/** Sections that name a command in passing, or whose commands need the reader's own image. */
const descriptions: Readonly<Record<string, readonly string[]>> = {
  'backup-and-repair': ['Redo the lost changes', 'A member does not start'],
  deploy: ['Signals and graceful shutdown'],
  platforms: ['Node.js versions', 'File systems', 'macOS', 'Windows', 'File names'],
  tuning: ['Heap size'],
};

/** test/deploy/production.verify.ts takes this page's blocks in order, and fails if one is left. */
const checklist = 'docs/operations/production.md';

it.each(allPages().filter(({ file }) => file.startsWith('docs/operations/') && file !== checklist))(
  'a test runs each procedure of $file',
  ({ name, sections }) => {
    const code = (runners[name] ?? []).map((file) => readFileSync(path.join(root, file), 'utf8')).join('');
    const procedures = [...sections].filter(([, text]) => stepsIn(text).length > 0).map(([heading]) => heading);
    const notRun = procedures.filter(
      (heading) => ![`'${heading}'`, `"${heading}"`].some((each) => code.includes(each)),
    );
    expect(notRun, 'run the section in a test, and list that test in `runners`').toEqual(descriptions[name] ?? []);
  },
);

it('a test that leaves out a step of its procedure fails', async () => {
  const page = new Page('docs/operations/backup-and-repair.md');
  const partly = perform(page, 'Members have diverged', async (step) => step('quorate export'));
  await expect(partly).rejects.toThrow('were not run');
});
