// Unresolved damage in a data folder: one small file in `damage/` for each case. The edge, backups and
// `inxt edge repair` share them. The name of a mark begins with the damaged file, so a mark counts even if it is empty.

import { hash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { isSystemError, unlessMissing, unreadable, unwritten } from './file.ts'

export interface Damage {
  /** Path within the data folder. */
  readonly file: string
  /** Lost part of the file, such as one store; empty if the whole file is lost. */
  readonly part: string
  readonly what: string
  /** Whether the network had other edges at the time. An edge that joins later cannot have the data. */
  readonly hadPeers: boolean
}

/** Part name of the mark that exists while the file is being replaced. */
export const salvagePart = '(salvage)'

const content = v.object({ part: v.string(), what: v.string(), hadPeers: v.boolean() })
const markName = /^([\w-][\w.-]*(?:\+[\w-][\w.-]*)*)\.[0-9a-f]{16}\.mark$/

export const marksIn = (folder: string): string => join(folder, 'damage')

export const markNameOf = ({ file, part }: Pick<Damage, 'file' | 'part'>): string =>
  `${file.replaceAll('/', '+')}.${hash('sha256', part).slice(0, 16)}.mark`

/** Returns the cases by the names of their marks. Fault config/unreadable. */
export function readMarks(folder: string): Map<string, Damage> {
  const marks = new Map<string, Damage>()
  try {
    for (const entry of readdirSync(marksIn(folder), { withFileTypes: true })) {
      const file = markName.exec(entry.name)?.[1]?.replaceAll('+', '/')
      if (file !== undefined && entry.isFile())
        marks.set(entry.name, { ...contentOf(folder, entry.name, file), file })
    }
  } catch (error) {
    if (isSystemError(error) && error.code !== 'ENOENT') throw unreadable(marksIn(folder), error)
    unlessMissing(error)
  }
  return marks
}

function contentOf(folder: string, name: string, file: string): v.InferOutput<typeof content> {
  try {
    return v.parse(content, JSON.parse(readFileSync(join(marksIn(folder), name), 'utf8')))
  } catch {
    // A full disk leaves a mark empty. An empty salvage mark must not be read as the loss of the whole file.
    const part = name === markNameOf({ file, part: salvagePart }) ? salvagePart : ''
    return { part, what: 'the details were not saved', hadPeers: false }
  }
}

/** Faults: store/full, state/unwritten. */
export function writeMark(folder: string, damage: Damage): void {
  const path = join(marksIn(folder), markNameOf(damage))
  try {
    mkdirSync(marksIn(folder), { recursive: true })
    writeFileSync(path, `${JSON.stringify({ version: 1, ...damage })}\n`, { flush: true })
  } catch (cause) {
    throw unwritten(path, cause)
  }
}

/** Fault state/unwritten. */
export function removeMark(folder: string, name: string): void {
  try {
    rmSync(join(marksIn(folder), name), { force: true })
  } catch (cause) {
    throw unwritten(join(marksIn(folder), name), cause)
  }
}
