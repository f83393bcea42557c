/**
 * Compares a namespace with one in another cluster. Members never connect to other clusters, so the CLI reads both and
 * applies the members' own rules for comparing and copying.
 */

import { hash } from 'node:crypto';
import { present } from '../../../../base/assert.js';
import { inOrder } from '../../../../base/async/concurrently.js';
import { QuorateError } from '../../../../base/errors.js';
import { reasonOf } from '../../../../client/errors.js';
import type {
  ComparedDocument,
  Comparison,
  ConfigDocument,
  LayerMode,
  PublishChange,
} from '../../../../client/index.js';
import { fullName } from '../../../../core/model/config-keys.js';
import { isSecret, KEYED_HASH } from '../../../../core/model/secret.js';
import { compareDocument, type Inspector } from '../../../../server/config/compare/compare-document.js';
import {
  type Comparable,
  copiedContent,
  type Direction,
  layerConflict,
} from '../../../../server/config/compare/copied-content.js';
import type { End, Ends } from './ends.js';

interface Version extends Comparable {
  /** False until the value is read, and for a secret that is not read or is withheld. */
  readonly hasValue: boolean;
  readonly isLayer: boolean;
}

type Pair<Side> = readonly [from: Side | undefined, to: Side | undefined];

export class ClusterComparison {
  private readonly direction: Direction;
  private readonly differing = new Map<string, Pair<Version>>();

  /** @param readsSecret selects the secrets whose values are fetched. The others are not compared. */
  constructor(
    private readonly ends: Ends,
    layers: LayerMode = 'keep',
    private readonly readsSecret: (key: string) => boolean,
  ) {
    this.direction = { source: ends.source.namespace, target: ends.target.namespace, layers };
  }

  /** @param patterns keys, or prefixes followed by `*` */
  async compare(patterns: readonly string[]): Promise<Omit<Comparison, 'revision'>> {
    const { pairs, restricted } = await this.list(patterns);
    const inspector = await this.inspector();
    const compare = async ([key, listed]: [string, Pair<ConfigDocument>]): Promise<ComparedDocument | undefined> => {
      const [from, to] = listed.map((each) => each && versionOf(each));
      // The listing has no own values, but is enough to recognize all other identical documents.
      const isLayered = listed.some((each) => each?.layers);
      if (!isLayered && !compareDocument(inspector, this.direction, key, from, to)) return undefined;
      const { source, target } = this.ends;
      const pair = await Promise.all([this.read(source, listed[0]), this.read(target, listed[1])]);
      this.differing.set(key, pair);
      return compareDocument(inspector, this.direction, key, ...pair);
    };
    const documents: ComparedDocument[] = [];
    const sorted = [...pairs].sort(([a], [b]) => (a < b ? -1 : 1));
    for await (const compared of inOrder(sorted, compare)) if (compared) documents.push(compared);
    return { documents, identical: pairs.size - documents.length, restricted };
  }

  /** Returns the write that copies a compared document, or deletes it if the source has none. */
  changeOf({ key, obstacle }: ComparedDocument): PublishChange {
    const [from, to] = present(this.differing.get(key), 'the document was compared');
    const change = { name: `${this.direction.target}/${key}`, ifVersion: to?.version ?? 0 };
    if (!from) return { ...change, delete: true };
    if (obstacle)
      throw new QuorateError(from.hasValue ? 'LAYERS_INVALID' : 'PERMISSION_DENIED', `cannot copy ${key}: ${obstacle}`);
    const { value, contentType, secret, part, layers, merge } = copiedContent(this.direction, from, to, from.value);
    return { ...change, put: value, contentType, secret, part, layers: layers?.map(fullName), merge };
  }

  /** Skips a pattern that either side denies, because an unreadable document must not look like a missing one. */
  private async list(patterns: readonly string[]) {
    const pairs = new Map<string, Pair<ConfigDocument>>();
    const denials: unknown[] = [];
    for (const pattern of patterns) {
      try {
        const [from, to] = await Promise.all([
          matching(this.ends.source, pattern),
          matching(this.ends.target, pattern),
        ]);
        for (const key of [...from.keys(), ...to.keys()]) pairs.set(key, [from.get(key), to.get(key)]);
      } catch (error) {
        if (reasonOf(error) !== 'PERMISSION_DENIED') throw error;
        denials.push(error);
      }
    }
    if (denials.length > 0 && pairs.size === 0) throw denials[0];
    return { pairs, restricted: denials.length > 0 };
  }

  /** Reads the rest of the listed version. */
  private async read(end: End, listed: ConfigDocument | undefined): Promise<Version | undefined> {
    if (!listed) return undefined;
    const { name, key, version, secret } = listed;
    const wantsValue = secret ? this.readsSecret(key) : true;
    const [{ layers, own, merge, dependents, hiddenDependents }, document] = await Promise.all([
      end.config.source(name, { version }),
      wantsValue ? end.config.get(name, { version }) : undefined,
    ]);
    return {
      ...versionOf(document ?? listed),
      source: layers.length > 0 ? { layers, own, merge: merge === 'spring' ? merge : undefined } : undefined,
      hasValue: document !== undefined && !document.withheld && !document.forgotten,
      isLayer: dependents.length > 0 || hiddenDependents === true,
    };
  }

  private async inspector(): Promise<Inspector<Version>> {
    const [source, target] = await Promise.all([openReleases(this.ends.source), openReleases(this.ends.target)]);
    const isOfSource = (version: Version) => this.differing.get(version.key)?.[0] === version;
    return {
      digestsOf: (...sides) => sides.map(digestOf),
      isLayer: ({ isLayer }) => isLayer,
      openReleaseOf: (version) => (isOfSource(version) ? source : target).get(version.key),
      obstacle: (key, from, to) =>
        from && !from.hasValue && (!isSecret(from) || this.readsSecret(key))
          ? `its value in ${this.ends.source.label} cannot be read; a secret requires the permission "config secrets"`
          : from && layerConflict({ layersOf: () => undefined }, this.direction, from, to),
    };
  }
}

function versionOf({ namespace, key, version, value, contentType, sha256, secret }: ConfigDocument): Version {
  // The hash of a secret is keyed, so it differs between clusters. Only its marker matters here.
  return {
    namespace,
    key,
    version,
    value,
    contentType,
    sha256: secret ? KEYED_HASH : sha256,
    hasValue: false,
    isLayer: false,
  };
}

function digestOf(version: Version): string | undefined {
  if (!isSecret(version)) return version.sha256;
  return version.hasValue ? hash('sha256', version.value) : undefined;
}

/** Returns the stable versions by key. Those of a prefix have no values. */
async function matching({ config, namespace }: End, pattern: string): Promise<Map<string, ConfigDocument>> {
  const found = new Map<string, ConfigDocument>();
  if (!pattern.endsWith('*')) {
    const document = await config.get({ namespace, key: pattern });
    return document ? found.set(pattern, document) : found;
  }
  const options = { prefix: pattern.slice(0, -1), keysOnly: true };
  for await (const document of config.list(namespace, options)) found.set(document.key, document);
  return found;
}

async function openReleases({ config, namespace }: End): Promise<Map<string, number>> {
  const ids = new Map<string, number>();
  for await (const { id, versions } of config.releases.list(namespace, { open: true }))
    for (const { key } of versions) ids.set(key, id);
  return ids;
}
