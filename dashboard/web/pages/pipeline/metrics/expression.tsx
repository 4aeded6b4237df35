// A field for an expression, which completes names as the rule editor does.
import { h } from '../../../html.js'
import { offerIn, useCompletion } from '../../../ui/completion.js'
import type { Term } from '../../../ui/completion.js'

/** The server's limit. */
const MAX_LENGTH = 4096

interface Props {
  label: string
  value: string
  onInput: (text: string) => void
  terms: Term[]
  /** Selects the terms that an empty field offers. */
  isUsual: (term: Term) => boolean
  placeholder: string
  required?: boolean
  /** The id of the text that says what is wrong with the expression, if anything is. */
  problemId?: string
}

export function Expression({ label, onInput, terms, isUsual, problemId, ...props }: Props) {
  // Without their help, more of them fit.
  const usual = terms.filter(isUsual).map(term => ({ ...term, meaning: '' }))
  const suggest = (before: string, all: Term[], asked: boolean) =>
    props.value.trim() || asked ? offerIn(before, all, asked) : offerIn('', usual, true)
  const completion = useCompletion(true, text => onInput(text.replace(/[\r\n\t]/g, ' ')), { suggest, terms })
  return (
    <div class="windows-expression">
      <textarea
        class="field mono"
        aria-label={label}
        aria-invalid={!!problemId}
        aria-describedby={problemId}
        rows={1}
        maxLength={MAX_LENGTH}
        spellcheck={false}
        autocapitalize="off"
        {...props}
        {...completion.field}
      />
      {completion.list}
    </div>
  )
}
