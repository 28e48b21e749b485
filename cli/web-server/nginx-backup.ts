// The parts of a script that save the files of nginx and restore them: after a failure, and when the edge is gone.

import { dirname, join } from 'node:path'
import { quote } from 'shlex'
import { writing } from './script.ts'

interface Changes {
  readonly mainFile: string
  readonly edited: readonly string[]
  readonly added: readonly string[]
  /** The edge takes ports 80 and 443, so nginx gets them back only when the edge has stopped. */
  readonly movesPorts: boolean
}

/** Returns the start of a script that restores the files of nginx if it fails or is interrupted. */
export function undoing({ mainFile, edited, added, movesPorts }: Changes): string {
  const folder = dirname(mainFile)
  const wayBack = join(folder, 'without-inxt.sh')
  const own = [...added, wayBack].map(quote).join(' ')
  const files = [...new Set([mainFile, ...edited])].map(quote).join(' ')
  const restart = '  systemctl disable --now inxt-edge || true\n  systemctl restart nginx\n'
  // Undoing a second run would stop the edge, and leave nginx without its ports.
  const once = `test ! -e ${quote(wayBack)} || { echo 'nginx was changed for an edge already.' >&2; exit 1; }\n`
  return `set -e
${movesPorts ? once : ''}backup=$(mktemp ${quote(folder)}/before-inxt-"$(date +%F-%H%M%S-%N)"-XXXXXX.tar)
realpath -qez ${files} ${own} | tar -cPf "$backup" --null -T -
undo() {
  rm -f ${own}
  tar -xPf "$backup"
  rm "$backup"
${movesPorts ? restart : ''}  echo 'A step failed, so nginx has its earlier files again.' >&2
}
trap undo EXIT
trap 'exit 1' HUP INT PIPE TERM

${writing(wayBack, wayBackScript(folder, own, movesPorts))}`
}

function wayBackScript(folder: string, own: string, movesPorts: boolean): string {
  const refusal = `if systemctl is-active --quiet inxt-edge; then
  echo 'The edge has ports 80 and 443. Run \`sudo inxt edge uninstall\` first.' >&2
  exit 1
fi
`
  return `# Gives nginx the files that it had before the edge. Deleted sites stay deleted.
set -e
${movesPorts ? refusal : ''}cd ${quote(folder)}
existing() {
  tar -tPf "$1" --quoting-style=literal | while read -r file; do test ! -e "$file" || printf '%s\\n' "$file"; done
}
archives=$(ls -r before-inxt-*.tar)
replaced=$(mktemp "$PWD"/with-inxt-XXXXXX.tar)
for archive in $archives; do existing "$archive"; done | sort -u | tar -cPf "$replaced" -T -
# The oldest copy of each file comes last.
for archive in $archives; do
  existing "$archive" | while read -r file; do tar -xPf "$archive" "$file"; done
done
rm -f ${own} $archives
echo "The replaced files, with any later edits of yours, are in $replaced."
nginx -t
systemctl restart nginx`
}
