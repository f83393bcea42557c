import type { MetricsPage } from './http/metrics-page.js';

/** A protocol adapter that listens on ports of its own. */
export interface ProtocolPort {
  open(): Promise<void>;
  close(): void;
  destroy(): void;
  addMetrics(page: MetricsPage): void;
}

/** Loads an adapter when it is opened, so that members without its port do not pay for it. */
export function lazyPort(load: () => Promise<ProtocolPort>): ProtocolPort {
  let port: ProtocolPort | undefined;
  return {
    async open() {
      port = await load();
      await port.open();
    },
    close: () => port?.close(),
    destroy: () => port?.destroy(),
    addMetrics: (page) => port?.addMetrics(page),
  };
}
