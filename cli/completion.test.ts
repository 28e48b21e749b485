import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { completionScript } from './completion.ts'
import { program } from './program.ts'

const rows: [line: string, expected: readonly string[]][] = [
  ['inxt pub', ['publish']],
  ['inxt name re', ['register', 'renew']],
  ['inxt publish --dry', ['--dry-run']],
  ['inxt publish ./site mysite --pre', ['--preview']],
  ['inxt key deploy ', ['new', 'list', 'revoke', '--help']],
  ['inxt de', ['deny', 'dev', 'devnet']],
  ['inxt nothing-like-it pub', ['publish']],
]

test('bash completes commands and options', () => {
  for (const [line, expected] of rows) {
    const words = line.split(' ')
    const script = `${completionScript(program, 'bash')}
COMP_WORDS=(${words.map(word => `'${word}'`).join(' ')}); COMP_CWORD=${words.length - 1}
_inxt; printf '%s\\n' "\${COMPREPLY[@]}"`
    const found = execFileSync('bash', ['--norc', '-c', script], { encoding: 'utf8' }).trim().split('\n')
    assert.deepEqual(found, expected, line)
  }
})
