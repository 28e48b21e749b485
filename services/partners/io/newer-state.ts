// Finds out what a restore would undo, by asking the partners that the restored data names.

import { Fault, withoutFault } from '../../../base/fault.ts'
import { listed } from '../../../base/text/counted.ts'
import { newerInState } from '../../backups/io/lay-state.ts'
import { type PartnerEdge, partnerApi } from '../api.ts'
import { genuineLabels, genuineState, isNewerThan } from '../backups/backup-label.ts'
import { PartnerKey } from '../partner-key.ts'
import { callPartner, type PartnerWire } from '../partner-wire.ts'
import type { Owned } from '../partnerships.ts'
import { stateAtEdge } from './download-parts.ts'

const timeoutMs = 60_000
const keepFile =
  'But keep the file, because its databases, buckets and volumes are newer than those at the partner: ' +
  '`inxt edge extract` gets them out. Its newer stored values return only if you restore the file.'

/**
 * `stage` has the unchanged archive that was made at `createdAt`. `lostChanges` is set if a partner has something
 * newer, and `doubts` has a sentence for each partner that has not told.
 */
export async function compareWithPartners(
  wire: PartnerWire,
  partners: readonly Pick<Owned, 'name' | 'seed' | 'edges'>[],
  stage: string,
  createdAt: number,
): Promise<{ lostChanges: string | undefined; doubts: string[] }> {
  const lost: string[] = []
  const doubts: string[] = []
  for (const { name, seed, edges } of partners) {
    const answers = await Promise.all(edges.map(edge => listAt(wire, edge, seed)))
    const lists = answers.flatMap(answer => (answer instanceof Fault ? [] : answer))
    const faults = answers.filter(answer => answer instanceof Fault)
    const newer = lists.find(list => isNewerThan(list, createdAt))
    const advice =
      `\`inxt edge restore --partner ${name}\` keeps later passwords, revocations and DNSSEC keys, ` +
      'so use that instead of this file'
    if (newer !== undefined) {
      const changes = (await changesAt(wire, newer, seed, stage, createdAt).catch(withoutFault)) ?? []
      const undone =
        changes.length > 0 ? ` This restore would lose what has changed since: ${listed(changes)}.` : ''
      const pause =
        'If you continue, the partner keeps its state, and gets no backups until you replace it with ' +
        `\`sudo inxt edge backup --partner ${name}\`.`
      const hasNewerBackup = lists.some(({ backups }) => (backups[0]?.createdAt ?? 0) >= createdAt)
      const keep = hasNewerBackup ? '' : ` ${keepFile}`
      lost.push(`${name} has a newer state than this file.${undone} ${advice}.${keep} ${pause}`)
    } else if (faults.some(({ code }) => code === 'input/invalid'))
      // A host revokes a key only after it has got a backup for the next one.
      lost.push(`${name} has a newer state than this file, for a newer recovery key. ${advice}.`)
    else if (lists.length === 0)
      doubts.push(`${name} could not be asked, and may have a newer state than this file. If so, ${advice}.`)
  }
  return { lostChanges: lost.join(' ') || undefined, doubts }
}

/**
 * Returns the partners that have changes which the state in `stage` lacks, and those that have not told. A later date
 * alone says nothing, because partners get the same change at different times.
 */
export async function findNewerStates<Partner extends Pick<Owned, 'seed' | 'edges'>>(
  wire: PartnerWire,
  partners: readonly Partner[],
  stage: string,
  stateAt: number,
): Promise<{ ahead: Partner[]; silent: Partner[] }> {
  const changesOf = async (edge: PartnerEdge, seed: string): Promise<string[] | undefined> => {
    const list = await listAt(wire, edge, seed)
    if (list instanceof Fault) return undefined
    return await changesAt(wire, list, seed, stage, stateAt).catch(withoutFault)
  }
  const ahead: Partner[] = []
  const silent: Partner[] = []
  for (const partner of partners) {
    const answers: (string[] | undefined)[] = []
    for (const edge of partner.edges) answers.push(await changesOf(edge, partner.seed))
    if (answers.some(changes => changes?.length)) ahead.push(partner)
    else if (answers.includes(undefined)) silent.push(partner)
  }
  return { ahead, silent }
}

async function listAt(wire: PartnerWire, edge: PartnerEdge, seed: string) {
  const key = new PartnerKey(seed)
  try {
    const answer = callPartner(wire, edge, partnerApi.backups, { key })
    const backups = await genuineLabels(key, answer)
    return { edge, key, backups, state: genuineState(key, (await answer).state) }
  } catch (error) {
    if (error instanceof Fault) return error
    throw error
  }
}

async function changesAt(
  wire: PartnerWire,
  { edge, key, state }: Exclude<Awaited<ReturnType<typeof listAt>>, Fault>,
  seed: string,
  stage: string,
  createdAt: number,
): Promise<string[]> {
  if (state === undefined || state.createdAt <= createdAt) return []
  const read = (offset: number) =>
    callPartner(wire, edge, partnerApi.readState, { key, body: { offset }, timeoutMs })
  return await newerInState(await stateAtEdge(edge.address, state, seed, read), stage)
}
