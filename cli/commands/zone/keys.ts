// `inxt domain zone keys|roll`: shows the keys of a zone and replaces them.

import {
  prepareZoneKeys,
  type RollRequest,
  rollZoneKey,
  type ZoneKeyList,
  type ZoneKeysRequest,
} from '../../../client/zone-files/key-requests.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { type KeyOptions, keyHead, keyPassphrasesOf, keyRows, printParentRecords } from './key-output.ts'

export async function showKeys(options: ZoneKeysRequest & KeyOptions): Promise<void> {
  printKeys(await prepareZoneKeys({ ...options, keyPassphrases: keyPassphrasesOf(options) }), options.json)
}

export async function zoneRoll(options: RollRequest & KeyOptions): Promise<void> {
  printKeys(await rollZoneKey({ ...options, keyPassphrases: keyPassphrasesOf(options) }), options.json)
}

function printKeys({ zone, folder, ring, ...forParent }: ZoneKeyList, asJson: boolean): void {
  if (asJson) {
    const found = { zone, folder, algorithm: ring.algorithm, keys: ring.keys, ...forParent }
    printJson(found)
    return
  }
  const terminal = createTerminal()
  terminal.line(`\n  zone     ${zone}`)
  terminal.line(`  folder   ${folder}\n`)
  terminal.table(keyHead, keyRows(ring))
  terminal.line('\n  DS records for the parent:\n')
  printParentRecords(terminal, forParent)
  terminal.line()
}
