/** Warns about the registry's fields in which 0 selects the default, although it reads as "none". */
import type { Log } from '../../base/log.js';
import { warnAboutZeros } from '../warnings.js';
import type { HealthCheck } from './health-check.js';
import type { ServiceSettings } from './service.js';

export function warnAboutSettings(log: Log, { guard, checks, routing }: ServiceSettings): void {
  warnAboutChecks(log, checks);
  warnAboutZeros(log, ['retry.maxAttempts', routing?.retry?.maxAttempts, '3; to disable retries, omit retry']);
  if (!guard || guard.off) return;
  const advice = '; to disable self-preservation, set guard.off';
  warnAboutZeros(
    log,
    ['guard.percent', guard.percent, `50${advice}`],
    ['guard.atLeast', guard.atLeast, `3${advice}`],
    ['guard.windowMs', guard.windowMs, `30 s${advice}`],
    ['guard.holdMs', guard.holdMs, `10 minutes${advice}`],
  );
}

export function warnAboutChecks(log: Log, checks: readonly HealthCheck[] | undefined): void {
  for (const { intervalMs, timeoutMs, rise, fall } of checks ?? [])
    warnAboutZeros(
      log,
      ["a health check's intervalMs", intervalMs, '10 s'],
      ["a health check's timeoutMs", timeoutMs, '2 s'],
      ["a health check's rise", rise, '2'],
      ["a health check's fall", fall, '3'],
    );
}
