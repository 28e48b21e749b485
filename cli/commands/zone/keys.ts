// `inxt domain zone keys|roll`: shows the keys of a zone and replaces them.

import { isFault, withoutFault } from '../../../base/fault.ts'
import { findNetwork, type NetworkOptions } from '../../../client/io/find-network.ts'
import {
  prepareZoneKeys,
  type RollRequest,
  rollZoneKey,
  type ZoneKeyList,
  type ZoneKeysRequest,
} from '../../../client/zone-files/key-requests.ts'
import { isEdgeUrls } from '../../../registry-contract/built-in/edge-urls.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { type KeyOptions, keyHead, keyPassphrasesOf, keyRows, printParentRecords } from './key-output.ts'

export async function showKeys(options: ZoneKeysRequest & KeyOptions): Promise<void> {
  const request = { ...options, keyPassphrases: keyPassphrasesOf(options) }
  printKeys((await atTeam(options)) ?? (await prepareZoneKeys(request)), options.json)
}

export async function zoneRoll(options: RollRequest & KeyOptions): Promise<void> {
  const request = { ...options, keyPassphrases: keyPassphrasesOf(options) }
  printKeys((await atTeam(options, options)) ?? (await rollZoneKey(request)), options.json)
}

/** Returns undefined unless a team keeps the keys. A folder needs no network, so an outage is only a warning. */
async function atTeam(options: ZoneKeysRequest & KeyOptions & NetworkOptions, roll?: RollRequest) {
  const network = options.keys === undefined ? await findNetwork(options).catch(withoutFault) : undefined
  if (network === undefined || !isEdgeUrls(network.rpc)) return undefined
  const { openSession } = await import('../dns/session.ts')
  const { useTeamKeys } = await import('../../../client/zone-files/team-key-requests.ts')
  await using session = await openSession(options.zone, options).catch(error => {
    if (!isFault(error)) throw error
    const isUnknownDomain = error.code === 'input/invalid' || error.code === 'name/invalid'
    if (!isUnknownDomain) printWarning(`it is unknown whether the team keeps these keys: ${error.message}`)
    return undefined
  })
  return session && (await useTeamKeys(session, { ...options, onWarning: printWarning }, roll))
}

function printKeys({ zone, folder, ring, ...forParent }: ZoneKeyList, asJson: boolean): void {
  if (asJson) {
    const found = { zone, folder, algorithm: ring.algorithm, keys: ring.keys, ...forParent }
    printJson(found)
    return
  }
  const terminal = createTerminal()
  terminal.line(`\n  zone     ${zone}`)
  terminal.line(`  folder   ${folder || 'none: the team keeps the keys'}\n`)
  terminal.table(keyHead, keyRows(ring))
  terminal.line('\n  DS records for the parent:\n')
  printParentRecords(terminal, forParent)
  terminal.line()
}
