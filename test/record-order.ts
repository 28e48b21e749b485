// `node test/record-order.ts`: after `npm run test:system`, writes the order in which its end-to-end files start.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isSystemTest, lastDurations, processesOf, testFiles } from './groups.ts'
import { isInLongSuite } from './long/suites.ts'

const durationsMs = lastDurations()
const systemTests = testFiles().filter(file => isSystemTest(file) && !isInLongSuite(file))
const files = processesOf(systemTests, 'e2e').flatMap(group => (group.length === 1 ? group : []))
const unmeasured = files.filter(file => durationsMs[file] === undefined)
if (unmeasured.length > 0) {
  console.error(
    `${unmeasured.length} files have not run yet, such as ${unmeasured[0]}. Run npm run test:system first.`,
  )
  process.exit(2)
}
files.sort((a, b) => durationsMs[b]! - durationsMs[a]!)
writeFileSync(join(import.meta.dirname, 'longest-first.json'), `${JSON.stringify(files, null, 2)}\n`)
