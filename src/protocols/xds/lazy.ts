import type { XdsOptions, XdsPort } from './xds.js';

export type LazyXds = Pick<XdsPort, 'open' | 'close' | 'destroy' | 'addMetrics'>;

/** Loads xDS when its port is opened, so that members without the port do not pay for it. */
export function lazyXds(options: XdsOptions): LazyXds {
  let port: XdsPort | undefined;
  return {
    async open() {
      const { XdsPort } = await import('./xds.js');
      port = new XdsPort(options);
      await port.open();
    },
    close: () => port?.close(),
    destroy: () => port?.destroy(),
    addMetrics: (page) => port?.addMetrics(page),
  };
}
