// Rule 38: no kept version, earlier code, preview or object loses a block.
// Edges delete unreferenced blocks throughout a run.
//
// No visitor asks for most kept versions, so their blocks are looked up on the disks.

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatCid, inlineBytes, parseCid } from '../../content/dag/cid.ts'
import { blockPathOf } from '../../content/io/block-files.ts'
import { blocksBelow } from '../../content/io/stored-references.ts'
import { findEarlierCode } from '../../registry-contract/signed/earlier-code.ts'
import { keptRoots } from '../../services/backups/io/missing-parts.ts'
import type { StoredNote } from '../../services/publish/note-statements.ts'
import { fileOf, type Labelled } from '../../services/statement-table.ts'
import { until } from '../harness/processes.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'
import { requireServed } from './served.ts'
import type { Team } from './team.ts'

const dataOf = (edge: Host): string => join(edge.mountPoint, 'inxt')

export class KeptBlocks {
  /** The kept versions that were whole at the previous check, and the addresses of the edges then. */
  #whole: ReadonlySet<string> = new Set()
  #addresses: readonly string[] = []

  /** Call it while no fault is in force. */
  async require(edges: readonly Host[], team: Team): Promise<void> {
    // A restore after a fire lacks what was published after the backup (rule 35).
    const before = edges.some(({ address }) => this.#addresses.includes(address))
      ? this.#whole
      : new Set<string>()
    this.#whole = await until('all kept versions are whole', 60_000, async () => {
      const whole = new Set<string>()
      for (const [root, name] of await keptVersions(edges, team)) {
        if (await isStoredBy(edges, root)) whole.add(root)
        else if (before.has(root)) throw new Error(`no edge has all blocks of ${name} any more`)
      }
      return whole
    }).catch(({ message }: Error) => Promise.reject(new Violation(38, message)))
    this.#addresses = edges.map(({ address }) => address)
    const facts = [...team.facts.values()].filter(({ name }) => /^the (preview|object) /.test(name))
    await requireServed(edges, facts, 38)
  }
}

/** Returns the names of the versions that every edge lists, by root. A list counts only with the live version. */
async function keptVersions(edges: readonly Host[], team: Team): Promise<Map<string, string>> {
  const lists = await Promise.all(edges.map(async edge => new Set(await keptRoots(dataOf(edge)))))
  const kept = team.sitesOf('files', 'app').flatMap(({ name, live, versions }) => {
    const listed = versions
      .map(({ version, root }) => ({ version, root: formatCid(parseCid(root)) }))
      .filter(({ root }) => lists.every(list => list.has(root)))
    if (!listed.some(({ version }) => version === live.value)) return []
    const names = listed.map(({ version, root }) => [root, `${version} of ${name}`] as const)
    const [code, ...others] = edges.map(edge => codeRootOf(edge, name))
    const hasCode = code !== undefined && others.every(root => root === code)
    return hasCode ? [...names, [code, `the earlier code of ${name}`] as const] : names
  })
  return new Map(kept)
}

function codeRootOf(edge: Host, name: string): string | undefined {
  const text = readFileSync(join(dataOf(edge), fileOf('versions')), 'utf8')
  const notes: Labelled<StoredNote>[] = JSON.parse(text).statements
  const [, list] = notes.find(([label, { isCodeChecked }]) => label === name && isCodeChecked) ?? []
  return list && findEarlierCode(list.note.versions)?.root
}

/** Whether one of the edges has all blocks of a version on its disk. */
export async function isStoredBy(edges: readonly Host[], root: string): Promise<boolean> {
  return (await Promise.all(edges.map(edge => isWhole(join(dataOf(edge), 'blocks'), root)))).includes(true)
}

async function isWhole(folder: string, root: string): Promise<boolean> {
  const blocks = await blocksBelow(folder, [root])
  const isStored = (key: string): boolean =>
    inlineBytes(parseCid(key)) !== undefined || existsSync(blockPathOf(folder, key))
  return blocks !== undefined && [...blocks].every(isStored)
}
