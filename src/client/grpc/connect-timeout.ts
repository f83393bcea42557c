/**
 * Gives the connections to instances the connect timeout that gRPC has in other languages. Without one, grpc-js would never
 * again use an instance whose host was reset during an attempt. After a timeout, it backs off and redials as usual.
 */
import { connectivityState, type experimental } from '@grpc/grpc-js';
import { HedgedDial } from '../../net/grpc/hedged-dial.js';
import { DialGuard } from '../connection/dial-guard.js';

const connectMs = 20_000;

/** Channels share subchannels. The one that creates a subchannel limits its attempts. */
const limited = new WeakSet<object>();

export function withConnectTimeout(
  channel: experimental.ChannelControlHelper,
): experimental.ChannelControlHelper['createSubchannel'] {
  return (address, options) => {
    const guard = new DialGuard();
    const subchannel = channel.createSubchannel(guard.guardAddress(address), options);
    const real = subchannel.getRealSubchannel();
    if (limited.has(real)) return subchannel;
    limited.add(real);
    const abandon = (): void => {
      guard.abort();
      guard.release();
    };
    const dial = new HedgedDial(
      { open: () => guard, abandon, isWanted: () => false, onTimeout: () => {} },
      { connectMs },
    );
    real.addConnectivityStateListener((_subchannel, _before, state) => {
      if (state === connectivityState.CONNECTING) dial.request();
      else if (state !== connectivityState.READY) dial.stop();
      else {
        guard.release();
        dial.onReady(guard);
      }
    });
    return subchannel;
  };
}
