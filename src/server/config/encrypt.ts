/** The first and last steps of preparing a publication with secrets: marking them and encrypting them. */
import { present } from '../../base/assert.js';
import { QuorateError } from '../../base/errors.js';
import type { SecretKeysCommand } from '../../core/machine/commands/secret-keys.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import { need } from '../../core/model/grant.js';
import type { ConfigChange } from '../../core/model/publication.js';
import { isSecret, KEYED_HASH, looksEncrypted } from '../../core/model/secret.js';
import type { Access } from '../call/access.js';
import { submitAsCaller } from '../call/submit.js';
import { type DataKey, newKey } from '../secrets/cipher.js';
import type { RequestedChange } from './publish-request.js';

/**
 * Whether a change may need encryption, which is assumed for any namespace with secrets. A lagging member may not know
 * that a document is a secret, and the state machine would reject the change only after its plaintext was in the Raft
 * log.
 */
export function mayBeSecret({ secrets }: StateMachine, { namespace, content }: RequestedChange): boolean {
  return content !== 'delete' && (content.secret === true || secrets.areUsedIn(namespace));
}

/**
 * Sets `secret` on the changes to encrypt. Their values are plaintext for validation, so a rollback's stored value is
 * decrypted.
 */
export function markSecrets(call: Access, changes: readonly RequestedChange[]): RequestedChange[] {
  const marked = changes.map((change) => markSecret(call, change));
  checkNoLayers(call, marked);
  return marked;
}

/** Secrets cannot be layered: a merge would copy the secret into an unencrypted document. */
function checkNoLayers(
  { machine: { rules, secrets }, permissions }: Access,
  changes: readonly RequestedChange[],
): void {
  const marked = new Set(changes.filter(({ content }) => content !== 'delete' && content.secret).map(fullName));
  for (const change of changes) {
    const { content } = change;
    if (content === 'delete') continue;
    if (content.secret && (content.part === 'own' || rules.dependentsOf(change).length > 0))
      throw secretLayerError(change);
    // Check only readable layers. An unreadable layer is denied later, and the error must not reveal that it is a
    // secret.
    const readable = content.layers?.filter((each) =>
      permissions.allows(need.document('read', each.namespace, each.key)),
    );
    const layer = readable?.find((each) => marked.has(fullName(each)) || secrets.has(each.namespace, each.key));
    if (layer) throw secretLayerError(layer);
  }
}

function secretLayerError(secret: DocumentName): QuorateError {
  const message =
    `${fullName(secret)} is a secret, so it cannot be a layer or have layers; ` +
    'store the secret in its own document and reference it with "$secret"';
  return new QuorateError('INVALID_FIELD', message, { field: 'secret' });
}

function markSecret({ machine, keyring }: Access, change: RequestedChange): RequestedChange {
  const { namespace, key, content } = change;
  if (content === 'delete' || !(content.secret || isSecret(content) || machine.secrets.has(namespace, key)))
    return change;
  const value = keyring.open({ namespace, key, ...content });
  if (looksEncrypted(value))
    throw new QuorateError(
      'INVALID_FIELD',
      `the value of ${fullName(change)} is already encrypted; publish the plaintext`,
      {
        field: 'value',
      },
    );
  return { ...change, content: { ...content, value, secret: true } };
}

/** @throws QuorateError NO_MASTER_KEY, MASTER_KEY_MISSING */
export async function encryptSecrets(call: Access, changes: readonly RequestedChange[]): Promise<ConfigChange[]> {
  const encrypted: ConfigChange[] = [];
  for (const change of changes) {
    const { content } = change;
    if (content !== 'delete' && content.secret) {
      const key = await dataKeyOf(call, change.namespace);
      encrypted.push({
        ...change,
        content: { ...key.seal(fullName(change), content.value), contentType: content.contentType },
      });
    } else encrypted.push(change);
  }
  return encrypted;
}

/**
 * Replaces encryptSecrets in a dry run, and fails in the same cases. It creates no data key. It computes no keyed hash
 * either, because a check against a rolled-back version would tell the caller whether a guess of that secret is right.
 */
export function simulateEncryption(call: Access, changes: readonly RequestedChange[]): ConfigChange[] {
  return changes.map((change) => {
    const { namespace, content } = change;
    if (content === 'delete' || !content.secret) return change;
    const newest = call.machine.secrets.newestDataKey(namespace);
    if (newest) call.keyring.dataKey(newest);
    else nextDataKey(call, namespace);
    return { ...change, content: { ...content, sha256: KEYED_HASH } };
  });
}

/** @throws QuorateError NO_MASTER_KEY, MASTER_KEY_MISSING */
export function nextDataKey(
  { machine: { secrets }, keyring }: Pick<Access, 'machine' | 'keyring'>,
  namespace: string,
): SecretKeysCommand {
  const master = secrets.master ?? keyring.temporaryMaster();
  if (!master)
    throw new QuorateError(
      'NO_MASTER_KEY',
      'secrets require a master key; run "quorate secrets keygen k1", copy the key file to every member, ' +
        'then run "quorate secrets use k1"',
    );
  const number = (secrets.newestDataKey(namespace)?.number ?? 0) + 1;
  return { kind: 'secretKeys', action: 'add', key: keyring.master(master).wrap({ namespace, number }, newKey()) };
}

/**
 * Returns the namespace's newest data key, and creates one if it has none.
 * @throws QuorateError NO_MASTER_KEY, MASTER_KEY_MISSING
 */
export async function dataKeyOf(call: Access, namespace: string): Promise<DataKey> {
  if (!call.machine.secrets.areUsedIn(namespace)) await addDataKey(call, namespace);
  return call.keyring.dataKey(present(call.machine.secrets.newestDataKey(namespace), 'a data key was added'));
}

async function addDataKey(call: Access, namespace: string): Promise<void> {
  await call.keyring.useTemporaryMaster();
  const { error } = await submitAsCaller(call, nextDataKey(call, namespace));
  if (error) throw error;
}
