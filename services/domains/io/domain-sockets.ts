// What the edge sends to the servers of others for domains: look-ups, health checks, transfers and NOTIFY.

import type { Settings } from '../../../config/all-settings.ts'
import {
  createDelegationLookup,
  type DelegationLookup,
} from '../../../resolver/delegation/io/look-up-delegation.ts'
import { notify } from '../../../resolver/transfer/io/notify.ts'
import { requestTransfer } from '../../../resolver/transfer/io/request-transfer.ts'
import { type ProbeServer, probeServer } from '../../health/io/probe-server.ts'

export interface DomainSockets {
  /** `openDomains` closes it when the edge stops. */
  readonly lookup: Omit<DelegationLookup, 'ask'>
  readonly probe: ProbeServer
  readonly requestTransfer: typeof requestTransfer
  readonly notify: typeof notify
}

const questionTimeoutMs = 2000
const lookUpTimeoutMs = 15_000

/** Fault config/invalid. */
export function openDomainSockets(settings: Pick<Settings, 'domains.roots'>): DomainSockets {
  const roots = settings['domains.roots'].split(',')
  const lookup = createDelegationLookup({ roots, timeoutMs: questionTimeoutMs, totalMs: lookUpTimeoutMs })
  return { lookup, probe: probeServer, requestTransfer, notify }
}
