// Fixtures for tests of the choice of edges.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { LoadResponse } from '../../../base/api/peers.ts'
import type { LiveEdge } from '../../live-edges.ts'
import type { SurveySources } from '../follow-survey.ts'

export const idle: LoadResponse = { load: 0.1, traffic: 0, trafficMax: null, priceMs: 0, penaltyMs: 0 }

/** The sources of an edge that has no country database, and hears of no round trips. */
export const withoutAreas: Pick<SurveySources, 'measuredMs' | 'countryDatabase' | 'openReportRequests'> = {
  measuredMs: () => undefined,
  countryDatabase: () => undefined,
  openReportRequests: () => async () => ({ peers: [] }),
}

export function testEdge(peer: string, address: string, ipv6 = ''): LiveEdge {
  const keys = { peerKey: '0x', owner: '0x', operatorKey: '0x', stakeWei: 0n, withdrawableAt: 0 } as const
  return { ...keys, peer, address, ipv6, dnsPort: 53, httpPort: 80, httpsPort: 443, overlayPort: 4001 }
}

/** Returns a folder that is deleted after everything that `stack` gets later. */
export function dataFolder(stack: AsyncDisposableStack): string {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-selection-'))
  stack.defer(() => rmSync(folder, { recursive: true }))
  return folder
}
