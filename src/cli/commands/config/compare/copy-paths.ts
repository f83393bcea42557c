/** `config copy --path`: copies single values of one structured document. */

import { QuorateError } from '../../../../base/errors.js';
import { Malformed } from '../../../../base/formats/tree.js';
import { pathPartsOf } from '../../../../base/promotion/path-parts.js';
import { PathComparison, selectsPath } from '../../../../base/promotion/paths.js';
import { sourceSecretsIn } from '../../../../base/promotion/rules.js';
import { decodeTextFile } from '../../../../base/system/text-file.js';
import { bomEncoding } from '../../../../base/text/byte-order-mark.js';
import { withLineFeeds } from '../../../../base/text/line-endings.js';
import type { ComparedDocument } from '../../../../client/index.js';
import { CommandError, CommandExit } from '../../../../terminal/exit-codes.js';
import { difference } from '../../../../terminal/output/diff-text.js';
import type { PlannedCopy, PlanOptions } from './copy-plan.js';
import { contentOf, sidesOf } from './document-diffs.js';
import type { Ends } from './ends.js';

export async function planPaths(
  ends: Ends,
  document: ComparedDocument,
  selectors: readonly string[],
  options: PlanOptions,
): Promise<PlannedCopy> {
  const name = `${ends.target.namespace}/${document.key}`;
  const unsuitable = (reason: string) =>
    new CommandError(`cannot copy single values of ${document.key}: ${reason}`, CommandExit.PRECONDITION);
  const parts = pathPartsOf(document);
  if (typeof parts === 'string') throw unsuitable(parts);
  const [from, to] = sidesOf(ends, document);
  const [source, target] = await Promise.all([contentOf(from, parts.source), contentOf(to, parts.target)]);
  try {
    const [sourceText, targetText] = [textOf('the source', source), textOf('the target', target)];
    const comparison = new PathComparison(parts.format, withLineFeeds(sourceText), withLineFeeds(targetText));
    const unknown = selectors.find((selector) => !comparison.paths.some((each) => selectsPath(selector, each)));
    if (unknown !== undefined) {
      const where = parts.source === 'overrides' ? `the own values of ${document.key}` : document.key;
      throw new QuorateError('CONFIG_NOT_FOUND', `neither side has the path ${unknown} in ${where}`);
    }
    const differing = comparison.paths.filter(
      (each) => each.differs && selectors.some((one) => selectsPath(one, each)),
    );
    const chosen = differing.filter((each) => each.source || options.delete);
    const kept =
      differing.length > chosen.length && `keeps the values that are not in ${from.label}; --delete removes them`;
    const planned = { name, document, sides: [to, from], warnings: [] } as const;
    if (chosen.length === 0) return { ...planned, action: 'keep', note: kept || 'these values are equal' };

    const { text, reformatted } = comparison.copy(chosen);
    const put = encodedLike(target, targetText.includes('\r\n') ? text.replaceAll('\n', '\r\n') : text);
    const sourceSecrets = sourceSecretsIn(text, { source: from.namespace, target: to.namespace }, targetText);
    return {
      ...planned,
      action: 'change',
      note: [`only ${selectors.join(', ')}`, kept].filter(Boolean).join('; '),
      document: { ...document, sourceSecrets },
      warnings: reformatted ? [`${name} cannot be edited in place, so its comments and layout are lost`] : [],
      edit: {
        part: parts.target,
        diff: difference(target, put),
        change: {
          name,
          put,
          ifVersion: document.target?.version,
          part: parts.target === 'overrides' ? 'own' : undefined,
        },
      },
    };
  } catch (error) {
    throw error instanceof Malformed ? unsuitable(error.message) : error;
  }
}

function textOf(side: string, bytes: Uint8Array = new Uint8Array()): string {
  const { text, problem } = decodeTextFile(bytes);
  if (problem) throw new Malformed(`${side} ${problem}`);
  return text;
}

/** Keeps the byte order mark and the encoding that it indicates. */
function encodedLike(original: Uint8Array | undefined, text: string): Uint8Array {
  const [first] = original ?? [];
  if (first === 0xff) return Buffer.from(`\uFEFF${text}`, 'utf16le');
  if (first === 0xfe) return Buffer.from(`\uFEFF${text}`, 'utf16le').swap16();
  return Buffer.from(original && bomEncoding(original) ? `\uFEFF${text}` : text);
}
