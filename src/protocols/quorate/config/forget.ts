import type { ValueCopy } from '../../../base/documents/value-copy.js';
import { isServed } from '../../../core/machine/commands/config-forget.js';
import { need } from '../../../core/model/grant.js';
import { checkConfigKey, checkNamespace, checkNotNegative } from '../../../core/model/validate.js';
import { submitAsCaller } from '../../../server/call/submit.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { findCopies, type VersionName } from '../../../server/config/copies.js';
import type { ForgetRequest, ForgetResponseIn } from '../../../wire/proto/gen/quorate.js';

type ForgetCall = UnaryCall<ForgetResponseIn>;

const listedCopies = 1_000;
const commandsInFlight = 64;

export function onForget({ namespace, key, version }: ForgetRequest, call: ForgetCall): void {
  checkNamespace(namespace);
  checkConfigKey(key);
  checkNotNegative(version, 'version');
  call.require(need.admin);
  const name = { namespace, key, version };
  const finish = (all: readonly ValueCopy[]): void =>
    call.executeAndReply({ kind: 'configForget', ...name }, '', 'configPublish', (_result, header) => {
      const copies = all.toSorted((a, b) => Number(a.redacted) - Number(b.redacted)).slice(0, listedCopies);
      return { header, version, copies, unlistedCopies: all.length - copies.length };
    });
  call.readAt(undefined, (machine) => {
    const original = machine.configVersion(namespace, key, version);
    // The state machine has the error for these.
    if (!original || original.deleted || isServed(machine, name)) finish([]);
    else
      call.inSteps(findCopies(call, original), (copies) =>
        call.after(redactUnused(call, copies), () => finish(copies)),
      );
  });
}

/** A copy goes before the version that leads to it, so that an interrupted redaction finds the rest when it is repeated. */
async function redactUnused(call: ForgetCall, copies: readonly ValueCopy[]): Promise<void> {
  const unused = copies.filter(({ redacted }) => redacted).reverse();
  for (let at = 0; at < unused.length && !call.over; at += commandsInFlight)
    await Promise.all(unused.slice(at, at + commandsInFlight).map((copy) => redact(call, copy)));
}

async function redact(call: ForgetCall, { namespace, key, version }: VersionName): Promise<void> {
  const { error } = await submitAsCaller(call, { kind: 'configForget', namespace, key, version });
  // A version that was pruned meanwhile is gone too.
  if (error && error.reason !== 'VERSION_NOT_FOUND') throw error;
}
