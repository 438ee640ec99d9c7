package dev.sm.docs;

import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.backplane.Broadcasts;
import dev.sm.backplane.Topic;

import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

@RestController
class News {

	private final Set<SseEmitter> clients = ConcurrentHashMap.newKeySet();

	private final Topic<String> news;

	News(Broadcasts broadcasts) {
		this.news = broadcasts.topic("news", String.class, this::push, this::disconnectAll);
	}

	@PostMapping("/news")
	void publish(@RequestBody String text) {
		this.news.publish(text);
	}

	@GetMapping("/news")
	SseEmitter subscribe() throws IOException {
		SseEmitter client = new SseEmitter(0L);
		client.onCompletion(() -> this.clients.remove(client));
		this.clients.add(client);
		client.send(SseEmitter.event().comment("connected"));
		return client;
	}

	private void push(String text) {
		for (SseEmitter client : this.clients) {
			try {
				client.send(text);
			}
			catch (IOException | IllegalStateException ex) {
				this.clients.remove(client); // it has gone
			}
		}
	}

	@EventListener(ContextClosedEvent.class) // or a shutdown would wait for them
	void disconnectAll() {
		this.clients.forEach(SseEmitter::complete);
	}

}
