/** Reads a directory that describes a cluster. Each file is read once, so an edit cannot change an apply midway. */

import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { memoized } from '../../base/async/concurrently.js';
import { limits } from '../../base/limits.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import { withLineFeeds } from '../../base/text/line-endings.js';
import type { ResourceRef } from '../../core/model/ownership.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { withoutEditorArtifacts } from '../../terminal/files/saved-text.js';
import { isIgnoredFile } from '../../terminal/folder/file-names.js';
import { Folder } from '../../terminal/folder/folder.js';
import type { Terminal } from '../../terminal/terminal.js';
import type { SecretSource } from './fields.js';
import { resourceKinds } from './kinds/all.js';
import { type Entry, Manifest } from './manifest.js';
import { type DocumentSpec, documentsFolder, manifestFile, schemaFile, sections } from './manifest-schema.js';
import { Problems, type SourceLocation } from './problems.js';
import { SecretValue } from './secret-value.js';
import { YamlFile } from './yaml-file.js';

export interface DeclaredDocument extends Entry<DocumentSpec> {
  /** Undefined for a secret. */
  readonly file: { readonly path: string; readonly bytes: Uint8Array } | undefined;
}

const maxManifestBytes = 16 * 1024 * 1024;
const isManifest = (file: string) => /\.quorate\.ya?ml$/.test(file) && !isIgnoredFile(file);
const isClutter = (file: string) => /(?:^|\/)(?:\.git\w*|\.keep|\.DS_Store|Thumbs\.db|desktop\.ini)$/.test(file);

export class Directory {
  readonly manifest: Manifest;
  readonly documents = new Map<string, DeclaredDocument>();
  readonly warnings: string[] = [];
  /** The secrets whose values were left out because of `skipsSecrets`. */
  private readonly skipped = new Set<SecretSource>();
  private readonly problems = new Problems();
  private readonly contents = new Map<string, Uint8Array>();

  /** @throws InvalidDirectory */
  constructor(
    readonly path: string,
    private readonly environment: Terminal['environment'],
    readonly skipsSecrets = false,
  ) {
    if (!existsSync(this.at(manifestFile))) {
      const advice = existsSync(this.at('quorate.yml'))
        ? 'rename quorate.yml'
        : 'check the path, or create the directory with "quorate describe"';
      throw new CommandError(`${this.at(manifestFile)} does not exist: ${advice}`, CommandExit.USAGE);
    }
    this.manifest = new Manifest(this.problems);
    for (const file of [manifestFile, ...readdirSync(path).filter(isManifest).sort()]) this.readManifest(file);
    this.problems.throwIfAny();
    this.readDocuments();
    this.readNamedFiles();
    this.checkSecretFiles();
    this.problems.throwIfAny();
    this.warnOfUnusedFiles();
  }

  get name(): string {
    return this.manifest.name;
  }

  get skippedSecrets(): number {
    return this.skipped.size;
  }

  /** Returns everything that the directory declares. */
  resources(): ResourceRef[] {
    return sections.flatMap(({ kind }) => [...this.entries(kind).keys()].map((name) => ({ kind, name })));
  }

  locationOf({ kind, name }: ResourceRef): SourceLocation | undefined {
    return this.entries(kind).get(name)?.location();
  }

  /** Returns a hash of what the directory declares. It does not depend on secrets, or on how the files were saved. */
  digest(): string {
    const hash = createHash('sha256');
    for (const { kind, name } of this.resources())
      hash.update(JSON.stringify([kind, name, this.entries(kind).get(name)?.spec]));
    for (const [file, bytes] of this.contents) {
      if (file === manifestFile || isManifest(file)) continue;
      const content = withoutEditorArtifacts(bytes, undefined);
      hash.update(`${file}\0${content.length}\0`).update(content);
    }
    return hash.digest('hex');
  }

  /** Reads a text file inside the directory, with Unix line endings. */
  text(file: string, maxBytes: number = limits.configValueBytes): string {
    const { text, problem } = decodeTextFile(this.bytes(file, maxBytes));
    if (problem) throw new CommandError(`${file} ${problem}`);
    return withLineFeeds(text);
  }

  /**
   * Reads a secret. A file loses its editor artifacts and, if it has only one line, its newline.
   * @param source a string is the value itself
   */
  secret(source: SecretSource | string, verbatim = false): SecretValue {
    if (typeof source === 'string') return new SecretValue(source);
    if (this.skipsSecrets) {
      this.skipped.add(source);
      return new SecretValue();
    }
    if ('env' in source) {
      const value = this.environment[source.env];
      // CI systems pass a secret that does not exist as an empty variable.
      if (typeof value === 'string' && value !== '') return new SecretValue(value);
      throw new CommandError(`the environment variable ${source.env} is empty or not set`);
    }
    const saved = this.secretFile(path.resolve(this.path, source.file));
    const value = verbatim ? saved : withoutEditorArtifacts(saved, new Uint8Array());
    if (value.length === 0 && !verbatim) throw new CommandError(`${source.file} is empty`);
    return new SecretValue(value);
  }

  private readonly secretFile = memoized((file: string) => readLimited(file, limits.configValueBytes));

  private entries(kind: string): ReadonlyMap<string, Entry> {
    return kind === 'document' ? this.documents : this.manifest.of(kind);
  }

  private at(file: string): string {
    return path.join(this.path, file);
  }

  /** A plan shows the content of these files, so a pull request must not be able to name one elsewhere on the host. */
  private bytes(file: string, maxBytes: number): Uint8Array {
    const key = path.posix.normalize(file.replaceAll('\\', '/'));
    const bytes = this.contents.get(key) ?? readLimited(this.inside(key), maxBytes);
    this.contents.set(key, bytes);
    return bytes;
  }

  private inside(file: string): string {
    if (!existsSync(this.at(file))) throw new CommandError(`${this.at(file)} does not exist`);
    const parts = path.relative(realpathSync(this.path), realpathSync(this.at(file))).split(path.sep);
    if (parts[0] === '..' || parts.includes('.git') || path.isAbsolute(parts.join(path.sep)))
      throw new CommandError(`${file} must be inside the directory`);
    return this.at(file);
  }

  private attempt(location: () => SourceLocation, work: () => unknown): void {
    try {
      work();
    } catch (error) {
      this.problems.addError(location(), error);
    }
  }

  private readManifest(file: string): void {
    this.attempt(
      () => ({ file: this.at(file) }),
      () => this.manifest.add(new YamlFile(this.at(file), this.text(file, maxManifestBytes)), file === manifestFile),
    );
  }

  private readDocuments(): void {
    const root = this.at(documentsFolder);
    if (existsSync(root) && !statSync(this.inside(documentsFolder)).isDirectory())
      throw new CommandError(`${root} is not a directory`);
    const folder = new Folder(root, '');
    for (const error of folder.errors) this.problems.add(undefined, error);
    for (const file of folder.irregular)
      this.problems.add({ file: path.join(root, file) }, 'must be a regular file; to share one, use the option "file"');
    this.warnings.push(...folder.skipped);
    const entries = this.manifest.of('document') as ReadonlyMap<string, Entry<DocumentSpec>>;
    for (const name of [...new Set([...folder.files.keys(), ...entries.keys()])].sort()) {
      const own = folder.files.get(name);
      const entry = entries.get(name) ?? { spec: {}, location: () => ({ file: path.join(root, own ?? '') }) };
      const read = () => this.documents.set(name, { ...entry, file: this.fileOf(name, entry.spec, own) });
      this.attempt(entry.location, read);
    }
    for (const file of folder.ignored)
      if (!isClutter(file) && !this.contents.has(`${documentsFolder}/${file}`))
        this.warnings.push(`skipped ${path.join(root, file)}: it is a hidden or backup file`);
  }

  /** @param own the document's file in the documents folder, if it has one */
  private fileOf(name: string, { secret, file, layers, merge }: DocumentSpec, own: string | undefined) {
    const usual = `${documentsFolder}/${own ?? name}`;
    if (merge && !layers) throw new CommandError(`${name} has merge rules, but no layers`);
    if (secret && (layers || file)) throw new CommandError(`${name} is a secret, so it cannot have layers or a file`);
    if (own !== undefined && (secret || file))
      throw new CommandError(
        `${name} has two values: remove ${this.at(usual)}, or the option "${secret ? 'secret' : 'file'}"`,
      );
    if (secret) return undefined;
    if (own === undefined)
      return { path: this.at(file ?? usual), bytes: this.bytes(file ?? usual, limits.configValueBytes) };
    const bytes = readLimited(this.at(usual), limits.configValueBytes);
    this.contents.set(usual, bytes);
    return { path: this.at(usual), bytes };
  }

  /** Reads the files that resources name, so that the digest covers them. */
  private readNamedFiles(): void {
    for (const { kind, fileFields = [] } of resourceKinds)
      for (const { spec, location } of this.manifest.of(kind).values() as Iterable<Entry<Record<string, unknown>>>)
        for (const field of fileFields.filter((each) => spec[each] !== undefined))
          this.attempt(
            () => location(field),
            () => this.text(String(spec[field])),
          );
  }

  /** A secret's file must not also be a document or a schema, whose content is shown in plans and published. */
  private checkSecretFiles(): void {
    const secrets = sections.flatMap(({ kind }) =>
      [...this.manifest.of(kind).values()].flatMap(({ spec, location }) =>
        Object.values(spec as object)
          .flatMap(secretFilesIn)
          .map((file) => ({ file, location })),
      ),
    );
    if (secrets.length === 0) return;
    const shown = new Set([...this.contents.keys()].map((file) => realpathSync(this.at(file))));
    for (const { file, location } of secrets) {
      const resolved = path.resolve(this.path, file);
      if (existsSync(resolved) && shown.has(realpathSync(resolved)))
        this.problems.add(
          location(),
          `${file} holds a secret, but would also be published as plain text: move it elsewhere`,
        );
    }
  }

  /** A namespace folder or a manifest with the wrong name would otherwise be ignored in silence. */
  private warnOfUnusedFiles(): void {
    const used = new Set([documentsFolder, schemaFile, ...[...this.contents.keys()].map((file) => file.split('/')[0])]);
    for (const entry of readdirSync(this.path, { withFileTypes: true }))
      if (!used.has(entry.name) && !isIgnoredFile(entry.name) && (entry.isDirectory() || /\.ya?ml$/.test(entry.name)))
        this.warnings.push(
          `skipped ${this.at(entry.name)}: documents belong in ${documentsFolder}/, and other manifests are named *.quorate.yaml`,
        );
  }
}

/** Finds the secret sources of the form `{file: PATH}` in the value of a field. */
function secretFilesIn(value: unknown): string[] {
  if (typeof value !== 'object' || value === null) return [];
  return 'file' in value && typeof value.file === 'string' ? [value.file] : Object.values(value).flatMap(secretFilesIn);
}

function readLimited(file: string, maxBytes: number): Uint8Array {
  try {
    const stats = statSync(file);
    if (!stats.isFile()) throw new CommandError(`${file} is not a regular file`);
    if (stats.size > maxBytes) throw new CommandError(`${file} is larger than ${maxBytes} bytes`);
    return readFileSync(file);
  } catch (error) {
    if (error instanceof CommandError) throw error;
    throw new CommandError(`${file} cannot be read (${(error as NodeJS.ErrnoException).code})`);
  }
}
