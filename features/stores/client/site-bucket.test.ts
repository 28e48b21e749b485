import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SiteBucket } from './site-bucket.ts'
import type { ValueAccess } from './site-values.ts'

test('an invalid name of a bucket is refused before an edge is asked', () => {
  for (const name of ['up', 'UPLOADS', 'a/b/c'])
    assert.throws(() => new SiteBucket({} as ValueAccess, name), {
      code: 'input/invalid',
      message: /the name of a bucket.* must have 3 to 63 lower-case letters/,
    })
})
