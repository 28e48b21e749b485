// Runs on a server, as a bundle: `node visit-dashboard.mjs KEY NAME IMPORT` signs in to the edge's dashboard as a
// member, and publishes a function that answers with the JSON file that it imports. It prints the last event as JSON.

import { addressOf, signText } from '../../dashboard/overviews/key-signatures.ts'
import { lastEventOf } from '../dashboard-actions.ts'

const dashboard = 'http://127.0.0.1:9480'
const [key, name, imported] = process.argv.slice(2) as [string, string, string]
const headers: Record<string, string> = {}
const call = async (method: string, path: string, body = '') => {
  const response = await fetch(`${dashboard}${path}`, { method, headers, body })
  return JSON.parse((await response.text()) || '{}')
}

const { nonce, text } = await call('POST', '/sign-in/text', JSON.stringify({ address: addressOf(key) }))
const proof = { nonce, signature: signText(key, text), hasPageKey: true }
const { token } = await call('POST', '/sign-in', JSON.stringify(proof))
headers['authorization'] = `Bearer ${token}`
const { id } = await call('POST', '/folder')
const files = {
  'index.html': name,
  'own.json': '{}',
  '_functions.json': '{}',
  'functions/file.js': `import file from '${imported}'\nexport default { fetch: () => Response.json(file) }`,
}
for (const [path, text] of Object.entries(files)) await call('PUT', `/folder?folder=${id}&path=${path}`, text)
const fields = { name, folder: id, comparedWith: null, shownCost: { rentWei: '0', gasWei: '0' } }
console.log(JSON.stringify(await lastEventOf(dashboard, { token, key }, 'publish', fields)))
