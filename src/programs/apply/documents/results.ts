/**
 * Computes the documents that a plan would leave behind, and validates them against the schemas that it would leave.
 * A member could only check them against today's schemas and layers, so this runs the member's code here.
 */

import { present } from '../../../base/assert.js';
import { memoized } from '../../../base/async/concurrently.js';
import { covers } from '../../../base/documents/key-pattern.js';
import { mergeWarnings } from '../../../base/documents/merge-warnings.js';
import { QuorateError } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import type { Candidate, JobDocument, JobSchema, PreviousVersion } from '../../../content/jobs.js';
import type { OutcomeCache } from '../../../content/outcome-cache.js';
import { runJob } from '../../../content/work.js';
import { CommandError } from '../../../terminal/exit-codes.js';
import { documentName } from '../../../terminal/parse.js';
import { namespaceOf } from '../kinds/names.js';
import { namespaceKind } from '../kinds/namespace.js';
import { schemaKind } from '../kinds/schema.js';
import type { Outcome } from '../resource-kind.js';
import type { DocumentGraph } from './graph.js';
import { layersOf, type StoredDocuments } from './stored.js';

interface Result extends JobDocument {
  /** False for a secret that the plan skips. */
  readonly isKnown: boolean;
  /** True if the job that merged it has also validated it. */
  readonly isValid?: boolean;
}

export class Results {
  /** The documents that the plan publishes or deletes, including those that it merges again. */
  readonly affected: ReadonlySet<string>;
  private readonly depths = new Map<string, number>();

  constructor(
    private readonly stored: StoredDocuments,
    private readonly graph: DocumentGraph,
    private readonly outcome: Outcome,
    private readonly skipsSecrets: boolean,
    private readonly warnings: string[],
    private readonly cache: OutcomeCache | undefined,
  ) {
    this.affected = graph.withDependents(graph.changes.keys());
  }

  /**
   * Returns how deeply a document's layers will be nested. Call it before `of`, which would never end on a cycle.
   * @throws CommandError
   */
  depthOf(name: string, trail: readonly string[] = []): number {
    if (trail.includes(name))
      throw new CommandError(`layer cycle: ${[...trail.slice(trail.indexOf(name)), name].join(' -> ')}`);
    const below = () => this.graph.layersAfter(name).map((layer) => 1 + this.depthOf(layer, [...trail, name]));
    const depth = trail.length > limits.layerDepth ? trail.length : (this.depths.get(name) ?? Math.max(0, ...below()));
    if (depth > limits.layerDepth) throw new CommandError(`layers would be nested more than ${limits.layerDepth} deep`);
    this.depths.set(name, depth);
    return depth;
  }

  /** Returns the document as readers will get it, or undefined if it will not exist. */
  readonly of = memoized(async (name: string): Promise<Result | undefined> => {
    const own = await this.ownPart(name);
    const names = this.affected.has(name) ? this.graph.layersAfter(name) : [];
    if (!own || names.length === 0) return own;
    const layers = await Promise.all(names.map((layer) => this.layer(layer)));
    const merging = { ...own, isStored: !this.graph.changes.has(name), previous: await this.previous(name) };
    // One job validates the merged tree without parsing it again. A layer's violation must not fail its dependents too.
    const checks = this.graph.withDependents([name], 'after').size === 1 ? await this.checksOf(merging) : undefined;
    const schemas = checks?.isStored === merging.isStored ? checks.schemas : undefined;
    const merged = this.run([...layers, { ...merging, layers: names, schemas }]).get(name);
    const { value, quotedKeys } = present(merged, 'a layered document has a result');
    this.warnings.push(...mergeWarnings({ name, quotedKeys }));
    return { ...merging, value, isValid: schemas !== undefined };
  });

  /** @throws QuorateError SCHEMA_MISMATCH, DOCUMENT_MALFORMED */
  async validate(name: string): Promise<void> {
    const result = await this.of(name);
    const checks = result && !result.isValid && (await this.checksOf(result));
    if (checks) this.run([{ ...result, ...checks }]);
  }

  /** Returns undefined if the document is not validated. */
  private async checksOf({ name, isKnown, isStored }: Result) {
    const { namespace, key } = documentName(name);
    const rules = await this.rulesOf(namespace);
    const schemas = rules.schemas.filter((schema) => covers(schema.name.slice(namespace.length + 1), key));
    if (!isKnown || (schemas.length === 0 && !rules.checksSyntax)) return undefined;
    // A new schema tolerates no stored violations.
    return { schemas, isStored: isStored && schemas.every(({ name, text }) => rules.before.get(name)?.text === text) };
  }

  /** Returns the rules that are in force while the documents are published. */
  private readonly rulesOf = memoized(async (namespace: string) => {
    const { outcome } = this;
    const before = await outcome.before(schemaKind, namespace);
    const schemas = [...(await outcome.after(schemaKind, namespace))].flatMap(([name, schema]): JobSchema[] => {
      const text = (schema.skipExisting ? before.get(name) : schema)?.text;
      return text === undefined ? [] : [{ name, text }];
    });
    return {
      schemas,
      before,
      checksSyntax: (await outcome.before(namespaceKind, namespace)).get(namespace)?.checkSyntax,
    };
  });

  /** All dependents get the same object, so that it is parsed once. */
  private readonly layer = memoized(async (name: string): Promise<Result> => {
    const found = await this.of(name);
    if (!found)
      throw new CommandError(
        `its layer ${name} ${this.graph.changes.has(name) ? 'would be deleted' : 'does not exist'}`,
      );
    if (found.confidential) throw new CommandError(`${name} is a secret, so it cannot be a layer`);
    return this.affected.has(name) ? { ...found, previous: await this.previous(name) } : found;
  });

  private async previous(name: string): Promise<PreviousVersion | undefined> {
    const head = await this.stored.head(name);
    if (!head || head.secret) return undefined;
    return { value: await this.stored.value(head), contentType: head.contentType, layers: layersOf(head) };
  }

  /** Returns the own values of a document that is merged again, and the value of any other. */
  private async ownPart(name: string): Promise<Result | undefined> {
    const named = { name, key: name.slice(namespaceOf(name).length + 1) };
    const change = this.graph.changes.get(name);
    if (change) {
      if (!change.desired) return undefined;
      const { value, contentType, secret: confidential, merge } = change.desired;
      return {
        ...named,
        value: value ?? new Uint8Array(),
        isKnown: value !== undefined,
        contentType,
        confidential,
        merge,
      };
    }
    const head = await this.stored.head(name);
    if (!head) return undefined;
    const about = { ...named, contentType: head.contentType, confidential: head.secret === true };
    if (head.secret && this.skipsSecrets) return { ...about, value: new Uint8Array(), isKnown: false };
    const source = head.layers && (await this.stored.source(head));
    const value = source && this.affected.has(name) ? Buffer.from(source.own) : await this.stored.value(head);
    return { ...about, value, isKnown: true, merge: source?.merge };
  }

  private run(input: readonly Candidate[]) {
    const result = runJob({ kind: 'publication', input }, limits.contentJobMaxMs, this.cache);
    if ('reason' in result) throw new QuorateError(result.reason, result.message, result.metadata);
    return result.output;
  }
}
