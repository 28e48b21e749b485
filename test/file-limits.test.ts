// Commands refuse a file above its limit at once, also one that never ends (docs/reference/limits.md).

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { startCommandProcess } from './e2e/command-process.ts'

const folder = mkdtempSync(join(tmpdir(), 'inxt-limits-'))
process.chdir(folder)
Object.assign(process.env, { HOME: folder, XDG_CONFIG_HOME: folder, XDG_CACHE_HOME: folder })
process.env['NODE_OPTIONS'] = '--max-old-space-size=200'
const commands = startCommandProcess()
after(() => {
  commands.stop()
  rmSync(folder, { recursive: true })
})
mkdirSync('site')
writeFileSync('site/index.html', 'hello')
writeFileSync(
  'profile.json',
  '{"version":1,"suffix":"inxt","rpc":"x","addressesFile":"x","edges":[],"chainPid":1}',
)

const publish = 'publish site mysite --network profile.json'
const rows: [file: string, limit: string, line: string][] = [
  ['inxt.json', '1 MiB', 'publish'],
  ['big.json', '1 MiB', 'status --network big.json'],
  ['big.json', '1 MiB', 'network add big.json'],
  ['big.json', '16 MiB', 'history mysite --rpc http://127.0.0.1:1 --addresses big.json'],
  ['big.json', '16 MiB', 'receipt verify big.json'],
  ['big.json', '1 MiB', 'wallet show --wallet big.json'],
  ['big.json', '1 MiB', 'edge --data data --config big.json'],
  ['big', '1 MiB', 'secret import big mysite'],
  ['big', '256 KiB', 'app export big myapp'],
  ['big', '4 KiB', 'wallet new --wallet new.json --passphrase-file big'],
  ['big', '4 KiB', `${publish} --encrypt --reader-passphrase-file big`],
]

function createSparse(file: string): void {
  writeFileSync(file, '')
  truncateSync(file, 2 ** 32)
}

for (const [kind, create] of [
  ['of 4 GiB', createSparse],
  ['without an end', (file: string) => symlinkSync('/dev/zero', file)],
] as const)
  test(`a file ${kind} is refused with its name and the limit`, async () => {
    for (const [file, limit, line] of rows) {
      create(file)
      const { code, stderr } = await commands.run(line.split(' '))
      rmSync(file)
      assert.equal(code, 1, `${line}\n${stderr}`)
      assert.ok(stderr.includes(`${file} is larger than the limit of ${limit}`), `${line}\n${stderr}`)
    }
  })
