/** The stored and replicated JSON (src/member/formats.ts) is complete, documented and compatible with the last release. */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, it } from 'vitest';
import { KNOWN_LEVEL, since } from '../../src/base/levels.js';
import { type Declarations, formatsModule, readDeclarations } from '../../tools/formats/declarations.js';
import { compatibilityProblems, listingFile, readAdditions, readListing } from '../../tools/formats/listing.js';
import { shapeOf, shapesOf } from '../../tools/formats/shape.js';
import { formatsPage, formatsReference } from '../../tools/reference/formats.js';
import { read, root as rootUrl } from '../../tools/reference/markdown.js';
import { versionOf } from '../../tools/release/versions.js';
import { releases } from '../compat/releases.js';
import { withoutComments } from '../support/source-files.js';

const root = fileURLToPath(rootUrl);
let declarations: Declarations;
/** The code that runs in a member, without comments. */
let sources: { readonly file: string; readonly code: string }[];

beforeAll(() => {
  declarations = readDeclarations(root);
  sources = ['base', 'core', 'storage', 'replica', 'server', 'protocols', 'member']
    .flatMap((layer) =>
      readdirSync(path.join(root, 'src', layer), { recursive: true, encoding: 'utf8' }).map((name) =>
        ['src', layer, ...name.split(path.sep)].join('/'),
      ),
    )
    .filter((file) => file.endsWith('.ts') && file !== formatsModule)
    .map((file) => ({ file, text: read(file) }))
    .filter(({ text }) => /\/quorate\/|root|JSON\.|decodeJson/i.test(text))
    .map(({ file, text }) => ({ file, code: withoutComments(text) }));
});

const formatsOf = (group: string) => declarations.groups.find(({ name }) => name === group)?.formats ?? [];

function expectNone(problems: readonly string[], advice = ''): void {
  if (problems.length > 0) expect.fail([...new Set(problems), advice].join('\n').trim());
}

const prefixAdvice =
  'If you changed a released prefix, restore it: existing data is stored under it. Otherwise declare the record in ' +
  `${formatsModule}, and run this test again to see what else it needs.`;

it('the JSON formats are compatible with the last release', () => {
  expectNone(compatibilityProblems(readListing(root), shapesOf(declarations.groups), readAdditions(root), since));
});

it(`${listingFile} is that of the last release, or of the one being made`, () => {
  const { version, level } = readListing(root);
  const last = releases.at(-1);
  expect(
    [`${last?.version} at level ${last?.level}`, `${versionOf(root)} at level ${KNOWN_LEVEL}`],
    'run "npm run release:formats" on the commit of the release (CONTRIBUTING.md)',
  ).toContain(`${version} at level ${level}`);
});

it('every named record is declared, with the type that is stored', () => {
  const declared = new Map(formatsOf('namedRecords').map(({ name, type }) => [name, JSON.stringify(shapeOf(type))]));
  const { writers } = declarations;
  const wrong = writers.flatMap(({ file, prefix, type }) => {
    if (prefix === undefined) return `${file} writes named records whose prefix is no constant`;
    if (!declared.has(prefix)) return `${file} writes the named record "${prefix}", which is not declared`;
    const isSame = !type || declared.get(prefix) === JSON.stringify(shapeOf(type));
    return isSame ? [] : `${file} stores a type in "${prefix}" that differs from the declared one`;
  });
  const unused = [...declared.keys()].filter((name) => !writers.some(({ prefix }) => prefix === name));
  expectNone([...wrong, ...unused.map((name) => `no code writes the named record "${name}"`)], prefixAdvice);
});

/** Finds the keys that are literals, or a constant followed by a literal. Returns a file for each. */
function reservedKeys(): Map<string, string> {
  const start = String.raw`(?:const (\w+)(?:: \w+)? = \(?)?`;
  const literal = String.raw`['\`](/quorate/[\w/-]*)`;
  const extended = String.raw`\`\$\{(\w+)\}([a-z][\w/-]*)|\b(\w+) \+ '([a-z][\w/-]*)`;
  const pattern = new RegExp(`${start}(?:${literal}|${extended})`, 'g');
  const matches = sources.flatMap(({ file, code }) => [...code.matchAll(pattern)].map((match) => ({ file, match })));
  const constants = new Map<string, string>();
  const keys = new Map<string, string>();
  for (let known = -1; known < constants.size; ) {
    known = constants.size;
    for (const { file, match } of matches) {
      const [, constant, whole, inTemplate, afterTemplate, inSum, afterSum] = match;
      const parent = constants.get(inTemplate ?? inSum ?? '');
      const key = whole ?? (parent && `${parent}${afterTemplate ?? afterSum}`);
      if (key) keys.set(key, file);
      if (key && constant) constants.set(constant, key);
    }
  }
  return keys;
}

it('every key prefix under /quorate/ is declared', () => {
  const declared = formatsOf('keys').map(({ name }) => name);
  const found = reservedKeys();
  const onlyParents = ['/quorate/', '/quorate/consul/'];
  const undeclared = [...found].filter(([key]) => !declared.includes(key) && !onlyParents.includes(key));
  expectNone(
    [
      ...undeclared.map(([key, file]) => `${file} uses the key prefix "${key}", which is not declared`),
      ...declared.filter((key) => !found.has(key)).map((key) => `no code uses the key prefix "${key}"`),
    ],
    prefixAdvice,
  );
});

// This finds JSON in new places, such as a field of a protobuf message.
it('every type that JSON is parsed as is declared', () => {
  const declared = new Set(withoutComments(read(formatsModule)).match(/\w+/g));
  // Type parameters, and the array that every stored message is.
  for (const name of ['T', 'C', 'Item', 'Value', 'Tree']) declared.add(name);
  const casts = /\bdecodeJson<([A-Z]\w*)|\bJSON\.parse\(.*?\) as (?:readonly |Partial<)?([A-Z]\w*)/g;
  const wrong = sources.flatMap(({ file, code }) =>
    [...code.matchAll(casts)]
      .map(([, decoded, parsed]) => decoded ?? parsed ?? '')
      .filter((name) => !declared.has(name))
      .map((name) => `${file} parses JSON as ${name}`),
  );
  expectNone(
    wrong,
    `Declare it in ${formatsModule}. If the JSON is not Quorate's own, validate it instead of casting.`,
  );
});

it('no record is written from an object literal without a type', () => {
  const writes = /\.(?:put|write)\([^;]*?JSON\.stringify\(\s*[{[][^;]*;/g;
  const wrong = sources.filter(({ code }) => code.match(writes)?.some((each) => !each.includes(' satisfies ')));
  expectNone(
    wrong.map(({ file }) => `${file} stores an object literal that the compiler cannot compare with its format`),
    `Add "satisfies" and the type that ${formatsModule} declares for the record.`,
  );
});

// This is not in test/docs, so that the compiler resolves the formats only once.
it(`${formatsPage} matches its source`, () => {
  const isCurrent = read(formatsPage) === formatsReference(declarations.groups);
  expectNone(isCurrent ? [] : [`${formatsPage} is outdated: run "npm run docs"`]);
});
