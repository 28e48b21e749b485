// Runs on the laptop: `node publish-many.mjs NAME=VERSION…` publishes sites of one page with the installed library,
// which saves the start of a command for each. It prints their roots as JSON.

import { mkdir, writeFile } from 'node:fs/promises'

const { openNetwork, publish } = await import('inxt')

const [networkName, ...sites] = process.argv.slice(2)
const network = await openNetwork(networkName)
const roots = []
await mkdir('page', { recursive: true })
for (const [name, version] of sites.map(site => site.split('='))) {
  await writeFile('page/index.html', version)
  roots.push((await publish('page', name, { network })).root)
}
console.log(JSON.stringify({ roots }))
