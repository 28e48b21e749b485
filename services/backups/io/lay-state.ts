// Combines the state that a partner has kept with an unpacked backup, or names their differences.

import * as fs from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { fileLimits, readBytes } from '../../../base/io/file.ts'
import { counted } from '../../../base/text/counted.ts'
import { readSettings } from '../../../config/io/read-settings.ts'
import { openSqliteStore } from '../../key-value/io/sqlite-store.ts'
import { checksumOf, insertValue, openValueTable } from '../../key-value/io/value-table.ts'
import { valuesFile } from '../../key-value/lost-values.ts'
import { isSecretSpace, labelOfSpace } from '../../key-value/value-spaces.ts'
import { incidentalFiles, isState } from '../data-files.ts'
import type { TeamState } from '../state-changes.ts'
import { identityFile } from './deleted-files.ts'
import { outsidePrefix, type SecretRow, secretsPrefix, stampsOfFiles, stateSourceOf } from './state-source.ts'

const valuesIn = (data: string) => ({ path: join(data, valuesFile), bytesMax: 2 ** 40 })

/**
 * `stage` is where the archive was unpacked. Returns false and changes nothing if another edge has made the backup,
 * because its databases would vote in the name of this one. Throws Faults, and the errors of the file system.
 */
export async function layState({ files }: TeamState, stage: string): Promise<boolean> {
  const data = join(stage, 'data')
  const isSame = async (name: string) =>
    (await readBytes(join(data, name), fileLimits.large))?.equals(files.get(name) ?? Buffer.alloc(0))
  if (!(await isSame(identityFile))) return false
  for (const name of (await stampsOfFiles(data)).keys()) if (!files.has(name)) await fs.rm(join(data, name))
  using values = await openValueTable(valuesIn(data))
  for (const { site } of values.prepare('SELECT DISTINCT site FROM value1').all())
    if (isSecretSpace(`${site}`)) values.prepare('DELETE FROM value1 WHERE site = ?').run(site!)
  for (const [name, content] of files) {
    if (name.startsWith(secretsPrefix)) {
      for (const [key, version, value] of JSON.parse(`${content}`) as SecretRow[]) {
        const space = name.slice(secretsPrefix.length)
        const row = [space, Buffer.from(key), Buffer.from(value, 'base64'), null, null, version]
        values.prepare(insertValue).run(...row, checksumOf(row))
      }
    } else if (name.split('/').includes('..')) throw new Fault('state/broken', `${name} lies outside`)
    else if (name.startsWith(outsidePrefix))
      await layOutside(stage, name.slice(outsidePrefix.length), content)
    else if (isState(name) && !(await isSame(name))) {
      await fs.mkdir(dirname(join(data, name)), { recursive: true, mode: 0o700 })
      await fs.writeFile(join(data, name), content, { mode: 0o600 })
    }
  }
  return true
}

/** A settings file that was being edited may be invalid, and that of the backup then stays. */
async function layOutside(stage: string, name: string, content: Buffer): Promise<void> {
  const draft = join(stage, 'draft')
  await fs.writeFile(draft, content, { mode: 0o600 })
  if (
    name === 'edge.json' &&
    !(await readSettings({ config: draft, mayBeOld: true, set: [] }).catch(withoutFault))
  )
    return
  await fs.mkdir(dirname(join(stage, name)), { recursive: true })
  await fs.rm(join(stage, name), { recursive: true, force: true })
  await fs.rename(draft, join(stage, name))
}

/** Names every file that differs from the backup in `stage`, also one that only either of them has. */
export async function newerInState({ files }: TeamState, stage: string): Promise<string[]> {
  const data = join(stage, 'data')
  const values = await openSqliteStore({ ...valuesIn(data), siteBytesMax: 0, now: Date.now })
  const outside = [...files.keys()].flatMap(name =>
    name.startsWith(outsidePrefix) ? name.slice(outsidePrefix.length) : [],
  )
  const saved = stateSourceOf(
    data,
    () => values,
    () => new Map(outside.map(name => [name, join(stage, name)])),
  )
  const newer = new Set<string>()
  try {
    for (const name of new Set([...files.keys(), ...(await saved.stamps()).keys()])) {
      if (incidentalFiles.includes(name)) continue
      const [before, after] = [await saved.read(name), files.get(name)]
      if (before && after?.equals(before)) continue
      newer.add(subjectOf(name, Buffer.from(before ?? []), after))
    }
  } finally {
    await values.close()
  }
  return [...newer].sort()
}

function subjectOf(name: string, before: Buffer, after: Buffer | undefined): string {
  const added = name === 'chain/blocks' && after ? linesIn(after) - linesIn(before) : 0
  if (added > 0) return `${counted(added, 'change')} of sites, members, tokens or domains`
  const domain =
    /^domains\/\w+\.json$/.test(name) && /"domain":"([\w./-]+)"/.exec(`${(after ?? before).subarray(0, 512)}`)
  if (domain) return `the zone ${domain[1]}`
  if (name.startsWith('domains/secrets/')) return 'the keys of zones'
  if (name.startsWith(secretsPrefix))
    return `the secrets of ${labelOfSpace(name.slice(secretsPrefix.length))}`
  return name.replace(outsidePrefix, '')
}

function linesIn(bytes: Buffer): number {
  let count = 0
  for (let at = bytes.indexOf('\n'); at >= 0; at = bytes.indexOf('\n', at + 1)) count++
  return count
}
