// Writes the page of the dashboard as a folder that can be published as a site of the network.

import { mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { writeWhole } from '../../base/io/file.ts'
import { type PublicNetwork, writeProfile } from '../../client/network/network-profile.ts'
import { pagePolicy, readPageFiles } from './page-files.ts'

/** `inxt network add` looks for the profile of a domain at the same path. */
const profilePath = '/.well-known/inxt-network.json'

/** The page queries edges and endpoints of the chain, whose addresses nobody knows in advance. */
const headers = `/*
  Content-Security-Policy: ${pagePolicy("'self' http: https:")}
  Referrer-Policy: no-referrer
`

/** Faults: `state/broken` without the built page, `config/unreadable`. */
export async function exportDashboard(folder: string, network: PublicNetwork): Promise<void> {
  const files = new Map<string, Uint8Array | string>(await readPageFiles())
  const page = Buffer.from(files.get('/') as Uint8Array).toString()
  files.delete('/')
  files.set(
    '/index.html',
    page.replace('<title>', `<meta name="inxt-network" content="${profilePath}">\n<title>`),
  )
  files.set('/_headers', headers)
  await mkdir(join(folder, dirname(profilePath)), { recursive: true })
  for (const [path, content] of files) await writeWhole(join(folder, path), content)
  await writeProfile(join(folder, profilePath), network)
}
