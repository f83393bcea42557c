/** Gives each test an in-process member that supports schemas and layers. */
import { beforeEach, onTestFinished, vi } from 'vitest';
import { connect } from '../../../src/client/index.js';
import { workplace } from '../../cli/workplace.js';
import { Users } from '../../support/users.js';

export function configMember() {
  const place = workplace();
  let users: Users;
  beforeEach(() => {
    users = new Users(place.api().replica);
  });

  function client(token?: string) {
    const made = connect({ endpoints: [place.address()], token });
    onTestFinished(() => made.close());
    return made;
  }

  /**
   * Runs `other` after the next command is prepared but before it reaches the log, like a concurrent request to another
   * member.
   */
  function overtakenBy(other: () => Promise<unknown>): void {
    const { replica } = place.api();
    vi.spyOn(replica, 'submit').mockImplementationOnce((...submitted) => {
      void other().then(() => replica.submit(...submitted));
      return { cancel() {} };
    });
  }

  return { ...place, client, overtakenBy, users: () => users };
}

/** Returns `REASON: message` if the call fails, or `ok`. */
export function outcomeText(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'ok',
    ({ reason, message }) => `${reason}: ${message}`,
  );
}
