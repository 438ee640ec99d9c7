package dev.sm.autoconfigure.properties;

import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;

import dev.sm.internal.start.SettingText;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;

/**
 * Bind handler that drops the spaces around each value below {@code sm} that is not a
 * secret, and rejects a duration without a unit. The binder converts the text that this
 * handler returns to the property's type.
 */
final class ValueBindHandler extends AbstractBindHandler {

	private static final Pattern SECRET = Pattern.compile("password|token|secret");

	/** Zero is the same in each unit. */
	private static final Pattern WITHOUT_UNIT = Pattern.compile("[+-]?[0.]*[1-9][\\d.]*");

	private final BiConsumer<ConfigurationPropertyName, String> spaced;

	ValueBindHandler(BindHandler parent, BiConsumer<ConfigurationPropertyName, String> spaced) {
		super(parent);
		this.spaced = spaced;
	}

	@Override
	public @Nullable Object onSuccess(ConfigurationPropertyName name, Bindable<?> target, BindContext context,
			Object result) {
		if (!isPlainValue(name, context)) {
			return super.onSuccess(name, target, context, result);
		}
		String written = (result instanceof String text) ? text : written(name, context);
		String value = read(name, target, written);
		return super.onSuccess(name, target, context, value.equals(written) ? result : value);
	}

	/** Boot converts neither a duration with spaces, nor YAML's number 1 to a boolean. */
	@Override
	public @Nullable Object onFailure(ConfigurationPropertyName name, Bindable<?> target, BindContext context,
			Exception error) throws Exception {
		return isPlainValue(name, context)
				? super.onSuccess(name, target, context, read(name, target, written(name, context)))
				: super.onFailure(name, target, context, error);
	}

	private static boolean isPlainValue(ConfigurationPropertyName name, BindContext context) {
		ConfigurationProperty property = context.getConfigurationProperty();
		return SettingsBinder.SM.isAncestorOf(name) && property != null && property.getName().equals(name)
				&& !SECRET.matcher(name.getLastElement(Form.UNIFORM)).find();
	}

	/** Returns the value before its conversion, with its placeholders resolved. */
	private static String written(ConfigurationPropertyName name, BindContext context) {
		return context.getBinder().bind(name, Bindable.of(Object.class), BindHandler.DEFAULT).get().toString();
	}

	private String read(ConfigurationPropertyName name, Bindable<?> target, String written) {
		String value = SettingText.read(written);
		if (target.getType().toClass() == Duration.class && WITHOUT_UNIT.matcher(value).matches()) {
			throw new StartFailureException(
					"'%1$s' must have a unit, as in '%2$ss' or '%2$sms' (was '%2$s').".formatted(name, value),
					"Add one of the units ms, s, m, h and d to '" + name + "'.");
		}
		if (!value.equals(written) && value.equals(written.strip())) {
			this.spaced.accept(name, written);
		}
		return value;
	}

}
