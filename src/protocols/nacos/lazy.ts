import type { MetricsPage } from '../../server/http/metrics-page.js';
import type { Nacos, NacosOptions } from './nacos.js';

/** Loads the adapter when its ports open, so that it costs nothing on a member without a `nacos` address. */
export function lazyNacos(options: NacosOptions) {
  let nacos: Nacos | undefined;
  return {
    async open(): Promise<void> {
      const { Nacos } = await import('./nacos.js');
      nacos = new Nacos(options);
      await nacos.open();
    },
    close: () => nacos?.close(),
    destroy: () => nacos?.destroy(),
    addMetrics: (page: MetricsPage) => nacos?.addMetrics(page),
  };
}

export type LazyNacos = ReturnType<typeof lazyNacos>;
