/**
 * The client reference: every exported declaration with its doc comments. It reads the declaration files that the
 * build emits, which have no bodies and a fixed layout.
 */
import path from 'node:path';
import { codeBlock, docText, page, prose, read } from './markdown.js';

const entryPoints = {
  quorate: 'dist/client/index.d.ts',
  'quorate/grpc': 'dist/client/grpc/index.d.ts',
  'quorate/parsers': 'dist/client/parsers.d.ts',
};

const docComment = String.raw`/\*\*(?:(?!\*/)[^])*\*/\n`;
/** A top-level declaration ends before the next line that starts a comment or a statement. */
const declarationPattern = new RegExp(
  String.raw`^(${docComment})?export (?:declare )?((?:abstract )?(\w+) (\w+).*\n(?:[ }\])].*\n)*)`,
  'gm',
);
/** A parameter's doc comment interrupts a signature, whose rest is indented like a new member. */
const memberPattern = new RegExp(
  String.raw`^( {4}${docComment})? {4}((?:\S.*, \n {4}${docComment} {4})*\S.*\n(?: {5}.*\n| {4}[}\])].*\n)*)`,
  'gm',
);

interface Declaration {
  readonly kind: string;
  readonly name: string;
  readonly comment: string;
  readonly code: string;
}

export function clientReference(): string {
  return page('TypeScript client reference', 'the doc comments in src/client', [
    'Functions and classes come first, then types. The [TypeScript guide](../guides/typescript.md) has examples.',
    ...Object.entries(entryPoints).flatMap(([name, file]) => [
      `## \`${name}\``,
      ...exportsOf(file)
        .sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name, 'en'))
        .flatMap(section),
    ]),
  ]);
}

function rank({ kind }: Declaration): number {
  return { function: 0, class: 1 }[kind] ?? 2;
}

function exportsOf(file: string): Declaration[] {
  const text = read(file);
  const own = [...text.matchAll(declarationPattern)].map(([, comment = '', code = '', kind = '', name = '']) => ({
    kind,
    name,
    comment,
    code,
  }));
  const reexported = [...text.matchAll(/^export (?:type )?\{([^}]+)\} from '(.+)\.js';$/gm)].flatMap(
    ([, list = '', from = '']) => {
      const declarations = exportsOf(path.posix.join(path.posix.dirname(file), `${from}.d.ts`));
      return (list.replaceAll('type ', '').match(/\w+/g) ?? []).flatMap((name) => {
        const found = declarations.filter((each) => each.name === name);
        if (found.length === 0) throw new Error(`${file}: found no declaration of ${name} in ${from}`);
        return found;
      });
    },
  );
  return [...own, ...reexported];
}

function section({ name, comment, code }: Declaration): string[] {
  const visible = code.replace(memberPattern, (member, doc = '', signature = '') =>
    /^(private|protected|#private)/.test(signature) || doc.includes('@internal') ? '' : member,
  );
  const [text = '', ...examples] = docText(comment).split(/^@example\n/m);
  const paragraphs = text.split(/\n\n|\n(?=@)/);
  const description = comment.includes('```') ? [docText(comment).trim()] : paragraphs.map(prose);
  const exampleBlocks = examples.flatMap((example) => ['Example:', codeBlock('typescript', example)]);
  return [`### ${name}`, ...description, codeBlock('typescript', visible), ...exampleBlocks];
}
