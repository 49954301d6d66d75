// The argument selects how this program fails.
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void *apply(void *entry) { assert(entry != NULL); return NULL; }
static void copy_key(const char *key) { char to[8]; strcpy(to, key); puts(to); }

int main(int argc, char **argv) {
  fputs("listening on port 7000\n", stderr);
  if (!strcmp(argv[1], "assert")) assert(argc > 5 && "commit index went back");
  if (!strcmp(argv[1], "thread-assert")) {
    pthread_t t;
    pthread_create(&t, NULL, apply, NULL);
    pthread_join(t, NULL);
  }
  if (!strcmp(argv[1], "double-free")) { char *volatile p = malloc(8); free(p); free(p); }
  if (!strcmp(argv[1], "stack-smashing")) copy_key("a key that is much too long for its buffer");
  if (!strcmp(argv[1], "segv")) *(volatile int *)0 = 1;
  if (!strcmp(argv[1], "exit")) { fopen("wal", "r"); perror("cannot open wal"); return 1; }
  return 0;
}
