export const disasterRecoveryGuide = 'docs/operations/backup-and-repair.md#disaster-recovery';

export const lostQuorumAdvice = `if a majority of the members is lost for good, see ${disasterRecoveryGuide}`;

export const noQuorumRemedy = `a majority of the members must be running and able to reach each other; if it is lost for good, see ${disasterRecoveryGuide}`;
