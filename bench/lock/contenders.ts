/** A lock's contender, on Quorate and on etcd. Both use grpc-js. */
import { connect } from 'quorate';
import { leaseService, lockService } from '../../src/wire/proto/gen/etcd.js';
import { ApiClient } from '../../test/server/api-client.js';

export interface Contender {
  /** Resolves to the function that releases the lock. */
  lock(): Promise<() => Promise<unknown>>;
  close(): unknown;
}

const name = 'bench/lock';

export function quorateContender(address: string): Contender {
  const quorate = connect({ endpoints: address });
  return {
    async lock() {
      const lock = await quorate.lock(name);
      return () => lock.release();
    },
    close: () => quorate.close(),
  };
}

/** @param reusesLease true to keep one lease, like a session of etcd's Go client */
export function etcdContender(address: string, reusesLease: boolean): Contender {
  const etcd = new ApiClient(Number(address.split(':').at(-1)));
  // The TTL outlasts the benchmark, so no keep-alive is needed.
  const grant = async () => (await etcd.call(leaseService.leaseGrant, { TTL: 3_600 })).ID;
  const session = reusesLease ? grant() : undefined;
  return {
    async lock() {
      const lease = await (session ?? grant());
      const { key } = await etcd.call(lockService.lock, { name: Buffer.from(name), lease });
      return () =>
        reusesLease ? etcd.call(lockService.unlock, { key }) : etcd.call(leaseService.leaseRevoke, { ID: lease });
    },
    close: () => etcd.close(),
  };
}
