// Adds a copy button to every command. Without scripts, a page has no button that would not work.
for (const command of document.querySelectorAll("pre.command")) {
  const box = document.createElement("div");
  const button = document.createElement("button");
  box.className = "copyable";
  button.type = "button";
  button.textContent = "Copy";
  button.setAttribute("aria-live", "polite");
  button.addEventListener("click", async () => {
    let copied = true;
    try {
      await navigator.clipboard.writeText(command.textContent);
    } catch {
      // Sandboxed pages and pages served over plain HTTP have no clipboard API.
      getSelection().selectAllChildren(command);
      copied = document.execCommand("copy");
    }
    button.textContent = copied ? "Copied" : "Press Ctrl+C";
  });
  button.addEventListener("blur", () => { button.textContent = "Copy"; });
  command.replaceWith(box);
  box.append(command, button);
}
