/** The fields of an instance that the cluster assigns. A registration provides all others. */
export type AssignedField =
  | 'lease'
  | 'createRevision'
  | 'revision'
  | 'registeredAtMs'
  | 'health'
  | 'healthReason'
  | 'healthChangedAtMs'
  | 'neverPassed'
  | 'statusReason'
  | 'statusChangedAtMs'
  | 'mark'
  | 'ownStatus'
  | 'ownStatusReason'
  | 'weightOverride';
