import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withoutRepeatedImports } from './repeated-imports.ts'

test('an import without names is removed only after another import has loaded its file', () => {
  const lines = [
    'import "./shared/first.js";',
    'import {\n  a\n} from "./shared/a.js";',
    'import "./shared/b.js";',
    'import { c } from "./shared/c.js";',
    'import "./shared/last.js";',
    'import "node:fs";',
  ]
  const files = new Map([
    ['/main.js', lines.join('\n')],
    ['/shared/a.js', 'import "./first.js";\nimport { b } from "./b.js";'],
    ['/shared/b.js', 'import "./c.js";\nconst later = () => import("./last.js");'],
  ])
  const expected = new Map(files).set('/main.js', lines.with(2, '').join('\n'))
  assert.deepEqual(withoutRepeatedImports(files), expected)
})
