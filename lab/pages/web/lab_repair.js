// The dialog in which the user corrects a link's scenario file that the lab has refused.
import { byId, sentence, show } from "dashboard/dom.js";

const dialog = /** @type {HTMLDialogElement} */ (byId("repair-dialog")),
  editor = /** @type {HTMLTextAreaElement} */ (byId("repair-file")),
  submit = /** @type {HTMLButtonElement} */ (byId("repair-play"));

/** @typedef {{message: string, line?: number}} Problem */

/** Shows the server's message, and selects its line. @param {Problem} problem */
function pointAt({ message, line }) {
  show(byId("repair-problem"), sentence(message));
  if (!line) return;

  const lines = editor.value.split("\n"),
    end = lines.slice(0, line).join("\n").length;
  editor.focus();
  editor.setSelectionRange(end - (lines[line - 1]?.length ?? 0), end);
  editor.scrollTop = (editor.scrollHeight * (line - 0.5)) / lines.length - editor.clientHeight / 2;
}

/**
 * Returns a function that opens the dialog. What the user has typed is still there when it opens again.
 * @param {string} file
 * @param {Problem} problem
 * @param {(file: string) => Promise<Problem | undefined>} play returns the next problem, if there is one
 */
export function makeRepair(file, problem, play) {
  editor.value = file;
  let latest = problem;
  submit.onclick = async () => {
    const next = await play(editor.value);
    if (!next) return dialog.close();
    latest = next;
    pointAt(latest);
  };
  return () => {
    dialog.showModal();
    pointAt(latest);
  };
}
