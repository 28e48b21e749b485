// Puts the current edition of DB-IP's free country database into the package, because the one on npm is no longer
// updated. `npm run release` runs this, and goes on with an older edition if the download fails.

import { mkdtempDisposableSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openListDownloads } from '../base/io/download-lists.ts'
import { writeWhole } from '../base/io/file.ts'
import { silentLog } from '../base/io/log.ts'
import * as mmdb from '../services/io/country-file.ts'

const currentUrl = 'https://download.db-ip.com/free/dbip-country-lite-{month}.mmdb.gz'
const [url = currentUrl, folder = join(import.meta.dirname, '../dist/countries')] = process.argv.slice(2)

using work = mkdtempDisposableSync(join(tmpdir(), 'inxt-countries-'))
using downloads = await openListDownloads([url], work.path, silentLog, {
  objectionTo: mmdb.objectionToUpdate,
})
if (await downloads.update(url).catch(error => console.warn(`The download failed: ${error.message}`))) {
  const file = await mmdb.readCountryFile(downloads.fileOf(url))
  rmSync(folder, { recursive: true, force: true })
  // A later release takes this file unchecked if its own download fails, so it must never be incomplete.
  await writeWhole(join(folder, `${mmdb.builtAtOf(file)}.mmdb`), new Uint8Array(file.memory))
}
console.log('The release has the country database of', new Date(mmdb.installedEdition(folder).builtAt))
