// `inxt domain zone keys|roll`: shows the keys of a zone and replaces them.

import type { NetworkOptions } from '../../../client/io/find-network.ts'
import type { RollRequest, ZoneKeyList, ZoneKeysRequest } from '../../../client/zone-files/key-requests.ts'
import { prepareZoneKeys, rollZoneKey } from '../../../client/zone-files/locate-keys.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { type KeyOptions, keyHead, keyPassphrasesOf, keyRows, printParentRecords } from './key-output.ts'

export async function showKeys(options: ZoneKeysRequest & KeyOptions): Promise<void> {
  printKeys(await prepareZoneKeys(requestOf(options)), options.json)
}

export async function zoneRoll(options: RollRequest & KeyOptions): Promise<void> {
  printKeys(await rollZoneKey(requestOf(options)), options.json)
}

function requestOf<Options extends KeyOptions & NetworkOptions>(options: Options) {
  return { ...options, keyPassphrases: keyPassphrasesOf(options), team: options, onWarning: printWarning }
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
