/** Quorate is in no registry, so a command that asks one for it would fail, or install a stranger's package. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import { allPages } from './manual.js';
import { Page, root } from './page.js';

/** Any arguments before the one in question. */
const args = String.raw`(?: +[^\s\x60#|;&]+)*? +['"]?`;
const end = String.raw`(?=['"\s\x60]|$)`;

const fromRegistry = [
  `\\b(?:npm|pnpm|yarn|bun)${args}(?:i|install|add|exec|dlx)${args}(?:@quorate/[\\w-]+|quorate(?:-client)?)(?:@(?!file:)\\S+)?${end}`,
  `\\b(?:npx|bunx|uvx)(?: +(?!--no\\b)-\\S+)* +quorate\\b`,
  `\\b(?:pip3?|pipx|uv|poetry) (?:install|add)${args}quorate(?:[-_]client)?(?:[=<>~[]\\S*)?${end}`,
  `\\bgo (?:get|install|run)${args}(?![./])\\S*quorate`,
  `\\bmvn\\b.* dependency:get .*quorate`,
  `\\bhelm (?:repo add|pull)\\b.*quorate`,
  `\\bhelm (?:install|upgrade|template)${args}(?:oci://\\S*quorate|--repo|[\\w-]+/quorate${end})`,
  `\\b(?:docker|podman) pull\\b.*quorate`,
  `\\b(?:docker|podman) run (?!.*--pull[ =]never).* quorate(?::\\S+)?$`,
  `\\b(?:docker\\.io|ghcr\\.io|quay\\.io)/\\S*quorate`,
  `\\b(?:brew|apt|apt-get|dnf|snap) install${args}quorate`,
].map((source) => new RegExp(source));

const registryCommandsIn = (text: string) =>
  text
    .replace(/\\\n\s*/g, '')
    .split('\n')
    .filter((line) => fromRegistry.some((pattern) => pattern.test(line)));

const readmes = ['clients', 'examples']
  .flatMap((parent) => readdirSync(path.join(root, parent)).map((name) => `${parent}/${name}/README.md`))
  .filter((file) => existsSync(path.join(root, file)));
const pages = [...allPages(), ...['CONTRIBUTING.md', 'SECURITY.md', ...readmes].map((file) => new Page(file))];

it('no page installs Quorate from a registry', () => {
  expect(pages.flatMap(({ file, text }) => registryCommandsIn(text).map((line) => `${file}: ${line}`))).toEqual([]);
});

it('no message runs Quorate through a registry', () => {
  const sources = ['src', 'demo']
    .flatMap((top) => readdirSync(path.join(root, top), { recursive: true }).map((file) => `${top}/${file}`))
    .filter((file) => /\.tsx?$/.test(file));
  expect(sources.filter((file) => /npx +quorate/.test(readFileSync(path.join(root, file), 'utf8')))).toEqual([]);
});

it("a page with the jar's coordinates says how to get it", () => {
  const unexplained = pages.filter(
    ({ text }) => /io\.quorate[:<]/.test(text) && !/mvn .*install|installation\.md|java\.md/.test(text),
  );
  expect(unexplained.map(({ file }) => file)).toEqual([]);
});

it('commands that need a registry are told apart from those that do not', () => {
  const rejected = [
    'npm i quorate',
    'Run `npm install --global quorate@latest`.',
    'yarn add zod quorate-client',
    'npx --yes quorate up',
    "python3 -m pip install -U 'quorate-client>=1'",
    'uv add quorate_client',
    'go get quorate/client@latest',
    'helm repo add quorate https://charts.example.com',
    'helm install quorate quorate/quorate --namespace quorate',
    'helm upgrade --install quorate oci://example.com/charts/quorate',
    'docker pull quorate',
    'podman run --detach --name quorate quorate',
    'image: ghcr.io/quorate/quorate',
  ];
  const accepted = [
    'npm i ../quorate',
    "npm i ./quorate-client-VERSION.tgz   # import from 'quorate-client'",
    'npm i quorate@file:./quorate-client-VERSION.tgz',
    '`npm i -g .` installs quorate globally',
    'npx --no-install quorate plan shop',
    'npx tsx node_modules/quorate/demo/main.ts',
    'pip install ./quorate_client-VERSION-py3-none-any.whl',
    'helm install quorate deploy/helm/quorate --set image.repository=registry.example.com/quorate',
    'podman run --pull never --name quorate quorate',
  ];
  expect(registryCommandsIn([...rejected, ...accepted].join('\n'))).toEqual(rejected);
});
