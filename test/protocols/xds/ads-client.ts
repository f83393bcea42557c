/** A raw ADS client that lets a test decide what to request and when to acknowledge. */
import { Client, type ClientDuplexStream, credentials, Metadata, type StatusObject } from '@grpc/grpc-js';
import { type ResourceType, resourceTypes, typeUrls } from '../../../src/protocols/xds/resources.js';
import {
  Any,
  aggregatedDiscoveryService,
  ClusterLoadAssignment,
  type DiscoveryRequestIn,
  DiscoveryResponse,
  type NodeIn,
} from '../../../src/wire/proto/gen/xds.js';
import { until } from '../../support/until.js';

export const adsMethod = aggregatedDiscoveryService.streamAggregatedResources;

export interface AdsOptions {
  readonly id?: string;
  readonly zone?: string;
  readonly agent?: string;
  readonly cluster?: string;
  readonly token?: string;
  readonly authorization?: string;
  /** An existing connection to open the stream on. */
  readonly channel?: Client;
}

export interface Received {
  readonly type: ResourceType | undefined;
  readonly nonce: string;
  /** The resources without their Any. */
  readonly resources: readonly Buffer[];
}

export function channelTo(address: string, security = credentials.createInsecure()): Client {
  return new Client(address, security, { 'grpc.use_local_subchannel_pool': 1, 'grpc.enable_http_proxy': 0 });
}

export function nodeOf({ id = 'test', zone, agent = 'gRPC Go', cluster, token }: AdsOptions): NodeIn {
  const fields = token === undefined ? [] : [{ key: 'token', value: { stringValue: token } }];
  return { id, cluster, locality: { zone }, userAgentName: agent, metadata: { fields } };
}

export class AdsClient {
  /** The responses that `next` has not returned yet. */
  readonly unread: Received[] = [];
  readonly ended: Promise<StatusObject>;
  private readonly channel: Client;
  private readonly stream: ClientDuplexStream<DiscoveryRequestIn, DiscoveryResponse>;
  private readonly names = new Map<ResourceType | undefined, string[]>();
  private readonly nonces = new Map<ResourceType | undefined, string>();
  private node: NodeIn | undefined;
  private status: StatusObject | undefined;

  constructor(
    address: string,
    private readonly options: AdsOptions = {},
  ) {
    this.channel = options.channel ?? channelTo(address);
    this.node = nodeOf(options);
    const metadata = new Metadata();
    if (options.authorization) metadata.set('authorization', options.authorization);
    const decode = (bytes: Buffer) => DiscoveryResponse.decode(bytes);
    this.stream = this.channel.makeBidiStreamRequest(adsMethod.path, adsMethod.request.encode, decode, metadata);
    this.stream.on('error', () => {});
    this.stream.on('data', ({ typeUrl, nonce, resources }: DiscoveryResponse) => {
      const type = resourceTypes.find((each) => typeUrls[each] === typeUrl);
      this.unread.push({ type, nonce, resources: resources.map((each) => Any.decode(each).value) });
    });
    this.ended = new Promise((resolve) => this.stream.on('status', resolve));
    void this.ended.then((status) => {
      this.status = status;
    });
  }

  request(type: ResourceType, ...names: string[]): this {
    this.names.set(type, names);
    return this.send({ typeUrl: typeUrls[type], resourceNames: names, responseNonce: this.nonces.get(type) });
  }

  send(request: DiscoveryRequestIn): this {
    this.stream.write({ ...request, node: this.node });
    this.node = undefined;
    return this;
  }

  /** Sends an ACK, or a NACK if there is a message. */
  answer({ type, nonce }: Received, message?: string): void {
    this.nonces.set(type, nonce);
    this.send({
      typeUrl: type && typeUrls[type],
      resourceNames: this.names.get(type),
      responseNonce: nonce,
      errorDetail: message === undefined ? null : { code: 3, message },
    });
  }

  /** Returns the next response without answering it. */
  async next(): Promise<Received> {
    await until('an xDS response arrives', () => this.unread.length > 0 || this.status !== undefined, 60_000, 2);
    const response = this.unread.shift();
    if (!response) throw new Error(`the stream ended: ${this.status?.details}`);
    return response;
  }

  /** Returns the next response after acknowledging it. */
  async accept(): Promise<Received> {
    const response = await this.next();
    this.answer(response);
    return response;
  }

  /** Completes a round trip, after which every response to earlier requests has arrived. Returns those responses. */
  async settle(): Promise<Received[]> {
    this.request('listener', ...(this.names.get('listener') ?? []), `no/such/name/${Math.random()}`);
    const before: Received[] = [];
    for (let response = await this.next(); ; response = await this.next()) {
      if (response.type !== 'listener') before.push(response);
      else {
        this.answer(response);
        return before;
      }
    }
  }

  close(): void {
    this.stream.cancel();
    if (!this.options.channel) this.channel.close();
  }
}

export interface Listed {
  readonly address: string;
  readonly priority: number;
  readonly locality: string;
  /** The fraction of its priority's traffic, as a gRPC client computes it. */
  readonly share: number;
}

/** Returns the endpoints in a ClusterLoadAssignment, sorted by address. */
export function listedIn(resource: Buffer | undefined): Listed[] {
  const { endpoints } = ClusterLoadAssignment.decode(resource ?? Buffer.alloc(0));
  const sum = (weighted: readonly { loadBalancingWeight: { value: number } | null }[]) =>
    weighted.reduce((all, each) => all + (each.loadBalancingWeight?.value ?? 1), 0);
  return endpoints
    .flatMap((group) =>
      group.lbEndpoints.map((each) => ({
        address: `${each.endpoint?.address?.socketAddress?.address}:${each.endpoint?.address?.socketAddress?.portValue}`,
        priority: group.priority,
        locality: group.locality?.subZone ?? '',
        share:
          (sum([group]) / sum(endpoints.filter(({ priority }) => priority === group.priority))) *
          (sum([each]) / sum(group.lbEndpoints)),
      })),
    )
    .sort((a, b) => (a.address < b.address ? -1 : 1));
}

export function addressesIn({ resources }: Received): string[] {
  return resources.flatMap(listedIn).map(({ address }) => address);
}
