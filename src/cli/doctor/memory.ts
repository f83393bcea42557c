/** Judges a running member's memory. */
import type { MemberStatus } from '../../client/index.js';
import { counted, size } from '../../terminal/output/table.js';
import { checkMemory, type Finding, finding } from './findings.js';

const moreMemory = 'give its host or container more memory';
const restart = 'restart the member, with a heap size that suits the new limit';
/** The memory of a virtual machine can drift a little. */
const minChange = 0.05;

type Status = Pick<MemberStatus, 'name' | 'memory' | 'memoryBytes' | 'memoryLimitBytes'>;

export function checkMemberMemory({ name, memory, memoryBytes, memoryLimitBytes }: Status): Finding[] {
  const findings: Finding[] = [];
  const startupBytes = memory?.startupLimitBytes ?? memoryLimitBytes;
  const hasChanged = Math.abs(memoryLimitBytes - startupBytes) > minChange * startupBytes;
  const advice = hasChanged && memoryLimitBytes > startupBytes ? restart : moreMemory;
  if (memory?.unreclaimableBytes) {
    const limitBytes = hasChanged ? Math.min(memory.limitBytes, memoryLimitBytes) : memory.limitBytes;
    findings.push(checkMemory(name, 'the process uses', memory.unreclaimableBytes, limitBytes, advice));
  } else if (memoryLimitBytes > 0) findings.push(checkResidentSize(name, memoryBytes, memoryLimitBytes));
  if (hasChanged) {
    const found = `its memory limit is now ${size(memoryLimitBytes)}, but its budgets are for the ${size(startupBytes)} that it started with`;
    findings.push(finding('memory', name, 'warning', found, restart));
  }
  if (memory?.recentRejections)
    findings.push(
      finding(
        'memory',
        name,
        'warning',
        `rejected ${counted(memory.recentRejections, 'request')} in the last minute, because ${size(memory.limitBytes)} leaves little room for buffers and validation`,
        `${advice}, or send smaller requests, and fewer at a time`,
      ),
    );
  return findings;
}

/** The resident size is only an upper bound, so it can show that a member has enough memory, but not that it lacks any. */
function checkResidentSize(name: string, bytes: number, limitBytes: number): Finding {
  const checked = checkMemory(name, 'the process and its mapped files use', bytes, limitBytes, moreMemory);
  if (checked.state === 'ok') return checked;
  return {
    ...checked,
    state: 'warning',
    advice: `the kernel can reclaim mapped files, but this member does not report their size: if the rest is close to the limit, ${moreMemory}`,
  };
}
