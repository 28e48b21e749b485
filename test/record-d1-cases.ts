// Records what miniflare answers to the cases of d1-cases.ts. test/e2e/databases.test.ts compares our answers with it.

import { writeFile } from 'node:fs/promises'
import { d1Date, d1Worker } from './d1-cases.ts'
import { serveInMiniflare } from './miniflare.ts'

await using stack = new AsyncDisposableStack()
const response = await fetch(await serveInMiniflare(stack, d1Worker, d1Date))
await writeFile(
  new URL('./d1-cases.json', import.meta.url),
  `${JSON.stringify(await response.json(), null, 2)}\n`,
)
