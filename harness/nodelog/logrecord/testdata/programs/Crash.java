import java.io.IOException;
import java.util.logging.Level;

/** The argument selects how this program fails. */
public class Crash {
  static void apply() { throw new IllegalStateException("gap before entry 12"); }

  public static void main(String[] args) throws Exception {
    System.err.println("listening on port 7000");
    var handled = new IOException("connection reset");
    switch (args[0]) {
      case "main" -> throw new RuntimeException("cannot load snapshot", new IOException("bad magic"));
      case "thread" -> new Thread(Crash::apply, "applier-1").start();
      case "segv" -> {
        var field = sun.misc.Unsafe.class.getDeclaredField("theUnsafe");
        field.setAccessible(true);
        ((sun.misc.Unsafe) field.get(null)).putInt(0, 1);
      }
      case "harmless-jul" -> java.util.logging.Logger.getLogger("raft").log(Level.SEVERE, "cannot send", handled);
      case "harmless-log4j" -> org.apache.logging.log4j.LogManager.getLogger("raft").error("cannot send", handled);
      case "harmless-logback" -> org.slf4j.LoggerFactory.getLogger("raft").warn("not fatal, retrying", handled);
      case "banner" -> {
        var stars = "*".repeat(40);
        Runtime.getRuntime().addShutdownHook(new Thread(() ->
            System.err.println("INFO stopping:\n/" + stars + "\nthe server has stopped\n" + stars + "/")));
        org.slf4j.LoggerFactory.getLogger("raft").error("cannot start", new IOException("bad magic"));
        System.exit(1);
      }
      case "log4j-fatal" -> {
        org.apache.logging.log4j.LogManager.getLogger("raft").fatal("epoch 3 is too old", handled);
        System.exit(3);
      }
    }
  }
}
