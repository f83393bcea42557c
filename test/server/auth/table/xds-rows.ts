/** ADS omits a service that the caller may not read, and ends the stream of a caller that may read none. */
import { AdsClient, adsMethod } from '../../../protocols/xds/ads-client.js';
import type { Exchange, Row } from './row.js';

function ads(variant: string, open: (address: string, secret: string | undefined) => AdsClient): Row {
  return {
    route: adsMethod.path,
    variant,
    needs: ['service read prod/web'],
    streams: true,
    usesXds: true,
    send({ xds = '' }, secret) {
      const client = open(xds, secret);
      const exchange: Exchange = { cancel: () => client.close() };
      client.next().then(
        ({ resources }) => {
          exchange.outcome = resources.some((each) => each.includes('web.prod')) ? 'ok' : 'denied';
        },
        () => {},
      );
      void client.ended.then(({ code, details }) => {
        exchange.outcome = code === 7 || code === 16 ? 'denied' : details;
      });
      return exchange;
    },
  };
}

export const xdsRows: readonly Row[] = [
  ads('with a token in the node', (address, token) =>
    new AdsClient(address, { token }).request('listener', 'web.prod'),
  ),
  ads('with a header and a wildcard', (address, secret) =>
    new AdsClient(address, { authorization: secret && `Bearer ${secret}`, cluster: 'prod' }).request('cluster'),
  ),
];
