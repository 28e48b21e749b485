import assert from 'node:assert/strict'
import { test } from 'node:test'
import packageJson from '../../package.json' with { type: 'json' }
import { optionalPackages } from './optional-packages.ts'

test('a package that is installed on demand has the version that npm installs on Linux', () => {
  const versions: Record<string, string> = packageJson.optionalDependencies
  for (const { name, version } of Object.values(optionalPackages)) assert.equal(version, versions[name], name)
})
