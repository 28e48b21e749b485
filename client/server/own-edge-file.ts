// Tells all users of a server behind NAT where its edge listens. Only root and the service may read the settings.

import { rm } from 'node:fs/promises'
import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { readJson, readOptionalText, writeWhole } from '../../base/io/file.ts'
import { knowsOwnEdge, type OwnEdge, useOwnEdge } from '../../base/io/own-edge.ts'

export const ownEdgeFile = '/etc/inxt/own-edge.json'

const schema = v.object({
  address: v.string(),
  hasAddress: v.boolean(),
  hasFront: v.optional(v.boolean(), false),
  listensAt: v.string(),
  ports: v.array(v.object({ registered: v.number(), listening: v.number() })),
})

/** Never fails, because the edge does not need the file, and a container may have the folder read-only. */
export async function writeOwnEdgeFile(edge: OwnEdge, file = ownEdgeFile): Promise<void> {
  if (edge.hasAddress) return rm(file, { force: true }).catch(() => {})
  const text = `${JSON.stringify(edge)}\n`
  if (text === (await readOptionalText(file).catch(withoutFault))) return
  await writeWhole(file, text, { file: 0o644, isExact: true }).catch(withoutFault)
}

/** Does nothing on other machines, or if the command has read the settings of the edge. */
export async function useOwnEdgeFile(file = ownEdgeFile): Promise<void> {
  if (knowsOwnEdge()) return
  const parsed = v.safeParse(schema, await readJson(file).catch(withoutFault))
  if (parsed.success) useOwnEdge(parsed.output)
}
