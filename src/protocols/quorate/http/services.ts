import type { AllFields } from '../../../base/all-fields.js';
import { encodeWhole } from '../../../base/async/steps.js';
import { jsonList, jsonObject } from '../../../base/json/json-pieces.js';
import { need } from '../../../core/model/grant.js';
import { optionsOf } from '../../../core/model/health-check.js';
import { selfPreservationDefaults } from '../../../core/model/service-settings.js';
import { checkNamespace, checkServiceName, invalidField } from '../../../core/model/validate.js';
import type { Access } from '../../../server/call/access.js';
import { readEach } from '../../../server/paging/walk.js';
import type { CheckRunner } from '../../../server/registry/check-change.js';
import type { ServiceIndex } from '../../../server/registry/service-index.js';
import type { Check, ServiceName } from '../../../wire/http/services.js';
import {
  type HealthCheck,
  type HealthCheckIn,
  registryService,
  type ServiceSettings,
} from '../../../wire/proto/gen/quorate.js';
import { editableSettings, onPutService } from '../service.js';
import { authorOf, freshnessOf, published, readOf } from './fields.js';
import { describerOf, summarize, visibleServices } from './listed-service.js';
import { json, native, type RouteHandlers } from './router.js';

export function serviceRoutes(index: ServiceIndex, runner: CheckRunner) {
  return {
    'GET /services': json((input, call) => {
      const namespace = input.namespace || undefined;
      if (namespace) checkNamespace(namespace);
      call.require(need.some(need.services('read', namespace)));
      index.read(call, freshnessOf(input), () => {
        const { revision } = index;
        const shown = visibleServices(index, call.permissions).filter(
          ({ name }) => !namespace || name.namespace === namespace,
        );
        readEach(
          call,
          shown,
          (service) => service.view(summarize),
          (services) => call.reply({ revision, services }),
        );
      });
    }),
    'GET /services/{namespace}/{service}/instances': json((input, call) => {
      requireService(call, input);
      index.read(call, freshnessOf(input), () => {
        const service = index.service(input);
        const known = { revision: index.revision, summary: service.view(summarize) };
        const byId = [...service.instances.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
        const describe = describerOf(service);
        // JSON.stringify returns undefined for an instance that has been removed meanwhile.
        const instances = jsonList(byId, (row) => JSON.stringify(describe(row, call.machine)));
        call.inSteps(encodeWhole(jsonObject(known, 'instances', instances), call.claim), (body) =>
          call.replyEncoded(body),
        );
      });
    }),
    'GET /services/{namespace}/{service}/settings': json((input, call) => {
      requireService(call, input);
      call.read(readOf(input), (machine) => {
        const {
          version,
          policy,
          guard: selfPreservation,
          checks,
          routing,
          minDrainMs,
          minUsable,
        } = editableSettings(call, machine, input.namespace, input.service);
        call.reply({
          version,
          policy,
          guard: selfPreservation ?? selfPreservationDefaults,
          checks: checks.map(checkJson),
          routing: { ...routing, retry: routing.retry ?? undefined },
          minDrainMs,
          minUsable,
        } satisfies AllFields<ServiceSettings, 'namespace' | 'name'>);
      });
    }),
    'PUT /services/{namespace}/{service}/settings': native(
      registryService.putService,
      (request, call) => onPutService(request, call, runner),
      (
        {
          namespace,
          service: name,
          policy,
          guard,
          checks,
          routing,
          minDrainMs,
          minUsable,
          ifVersion,
          force,
          override,
          requestId,
          ...label
        },
        call,
      ) => ({
        settings: {
          namespace,
          name,
          policy,
          guard,
          checks: checks?.map(checkMessage),
          routing,
          minDrainMs,
          minUsable,
        } satisfies AllFields<ServiceSettings, 'version'>,
        ifVersion,
        tryChecks: !force,
        override,
        requestId,
        author: authorOf(label, call),
        comment: label.comment,
      }),
      published,
    ),
  } satisfies Partial<RouteHandlers>;
}

export function requireService(call: Access, { namespace, service }: ServiceName): void {
  checkNamespace(namespace);
  checkServiceName(service);
  call.require(need.service('read', namespace, service));
}

export function checkJson({ http, grpc, kind = 'tcp', port, intervalMs, timeoutMs, rise, fall }: HealthCheck): Check {
  const target = http ? { path: http.path, tls: http.tls } : grpc && { service: grpc.service, tls: grpc.tls };
  return { kind, ...target, ...optionsOf(http ?? grpc ?? {}), port, intervalMs, timeoutMs, rise, fall };
}

export function checkMessage(check: Partial<Check>): HealthCheckIn {
  const { kind, path, service, tls, verifyTls, serverName, method, headers, body, followRedirects, ...timing } = check;
  const secure = { tls, verifyTls, serverName };
  if (kind === 'http') return { http: { path, method, headers, body, followRedirects, ...secure }, ...timing };
  const [unused] = Object.keys(optionsOf(kind === 'grpc' ? { method, headers, body, followRedirects } : check));
  if (unused !== undefined) throw invalidField(`checks.${unused}`, `must not be set for a ${kind} check`);
  return kind === 'grpc' ? { grpc: { service, ...secure }, ...timing } : { tcp: {}, ...timing };
}
